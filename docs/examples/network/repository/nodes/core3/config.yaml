role: core
listen: 192.0.2.3:443
