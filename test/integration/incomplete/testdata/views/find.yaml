command: find cart -n store
identity: [kind, name]
needs: [pods]
