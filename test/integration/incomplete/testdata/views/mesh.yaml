command: mesh store
identity: [name]
claims: [cause, verdict]
needs: [pods]
weaker:
  namespaces:
    - reviews not meshed unknown # its pods have no proxy; only the namespace says that they should
