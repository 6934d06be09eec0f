command: timeline shop
identity: [object, type]
claims: [change]
needs: [pods]
weaker:
  deployments.apps: # the steps of a creation, without its row
    - Deployment/checkout/pods 3 pods created
    - Deployment/frontend/pods 4 pods created
    - Deployment/payments/pods 3 pods created
    - Deployment/recommendations/pods 1 pod created
    - Deployment/sessions/pods 2 pods created
