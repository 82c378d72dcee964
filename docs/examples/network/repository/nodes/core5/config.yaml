role: core
listen: 192.0.2.5:443
