# The mistake: the cache is not always invalidated when a price changes.
options: {fixed: "no"}
roles:
  redis:
    debian: [redis-server]
    nodes: 1
    run: |
      echo y | redis-check-aof --fix $DATA/appendonlydir/appendonly.aof.manifest # after a torn write
      exec redis-server --dir $DATA --protected-mode no --appendonly yes --appendfsync always
    redis: {}
  cache:
    debian: [redis-server]
    nodes: 1
    run: [redis-server, --protected-mode, "no", --save, ""]
    port: 6379
  app:
    debian: [nodejs]
    nodes: 2
    files: {/services.js: services.js}
    run: [node, /services.js]
    port: 8080
operations:
  set-price: {post: /set-price/$PRODUCT/$PRICE, args: {product: 1..20, price: unique}}
  price: {get: /price/$PRODUCT, args: {product: 1..20}, weight: 4}
checks:
  fresh:
    key: product
    model: |
      def set_price(state, args):
          state["price"] = args["price"]
      def price(state, args):
          return state.get("price")
