transport: websocket
keepalive: 30s
