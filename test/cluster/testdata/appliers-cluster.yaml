apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: caches.appliers.example.com}
spec:
  group: appliers.example.com
  names: {plural: caches, kind: Cache}
  scope: Namespaced
  versions:
  - name: v1
    served: true
    storage: true
    schema:
      openAPIV3Schema:
        type: object
        properties:
          spec:
            type: object
            properties:
              size: {type: integer}
              mode: {type: string}
              backends:
                type: array
                items: {type: object, properties: {name: {type: string}, weight: {type: integer, default: 1}}}
---
# What an operator's chart adds to the role view, and Helm's records.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: appliers}
rules:
- {apiGroups: [appliers.example.com], resources: [caches], verbs: [get, list]}
- {apiGroups: [""], resources: [secrets], verbs: [get, list]}
