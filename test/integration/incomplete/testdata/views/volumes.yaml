command: volumes -A
identity: [namespace, name]
claims: [state, verdict]
needs: [persistentvolumeclaims]
unknown: [bound, no volume yet] # only the phase; the verdict is unknown
warns: [events]
