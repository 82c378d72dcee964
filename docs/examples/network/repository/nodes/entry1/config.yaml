role: entry
listen: 198.51.100.1:443
