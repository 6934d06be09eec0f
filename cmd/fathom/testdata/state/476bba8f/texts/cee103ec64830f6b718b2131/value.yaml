# fathom: /registry/configmaps/stored/note at revision 10436.
# fathom: Nothing is written before you have seen the difference and said yes.
apiVersion: v1
data:
  a: two
kind: ConfigMap
metadata:
  creationTimestamp: "2026-12-26T00:58:27Z"
  name: note
  namespace: stored
  uid: c75ac9c6-6022-4164-93ce-199a27f2d93d
