replicas: 3
image: rift # Rift puts its own image in the place of this name
