role: entry
listen: 198.51.100.2:443
