command: volumes -A
identity: [namespace, name]
claims: [cause, verdict]
needs: [persistentvolumeclaims]
unknown: [bound] # only the phase; the verdict is unknown
warns: [events]
