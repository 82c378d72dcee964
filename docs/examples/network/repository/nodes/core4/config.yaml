role: core
listen: 192.0.2.4:443
