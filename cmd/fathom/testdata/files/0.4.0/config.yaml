k9s: none
layouts:
  triage:
    - pods /!ok | placement
    - logs
contexts:
  prod:
    record: ~/history/{context}
    prometheus:
      address: https://metrics.example.com/prometheus
      ca: ~/ca.pem
      labels: {env: prod}
      headers:
        X-Scope-OrgID: {value: team-a}
        Authorization: {value: Bearer, file: ~/token}
        X-Team: {env: TEAM}
        X-Region: {command: [echo, eu]}
