role: core
listen: 192.0.2.2:443
