# The credential plugin always fails, so no request is sent.
apiVersion: v1
kind: Config
current-context: prod
clusters:
  - name: prod
    cluster:
      server: https://prod.invalid
contexts:
  - name: prod
    context:
      cluster: prod
      user: sso
users:
  - name: sso
    user:
      exec:
        apiVersion: client.authentication.k8s.io/v1
        command: sh
        args: [-c, "echo 'session expired' >&2; exit 1"]
        interactiveMode: Never
