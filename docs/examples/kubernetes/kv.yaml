# A store that a Helm chart installs. See docs/guides/machines.md.
kubernetes:
  chart: chart
  set: {replicas: $NODES}
  pods: {app: kv}
ports: {client: 8080, peer: 7000}
http:
  read: GET /v1/kv/$KEY?raw=true
  write: {put: /v1/kv/$KEY, body: $VALUE}
