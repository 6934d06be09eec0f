command: dags -A
identity: [dag, task]
claims: [cause]
needs: [pods]
