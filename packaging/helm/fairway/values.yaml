# docs/kubernetes-deployment.md explains these values.

image:
  # This image has to be built: run `docker build --tag REPOSITORY:TAG .` in the source tree, and push it to your registry.
  repository: fairway
  # Default: the chart's appVersion.
  tag: ""
  # sha256:..., which takes precedence over the tag.
  digest: ""
  pullPolicy: IfNotPresent
imagePullSecrets: []

# The name of the objects. Default: RELEASE-fairway, or the release's name if that contains "fairway".
fullnameOverride: ""
# The status page accepts the names of its Service in this domain.
clusterDomain: cluster.local

# The text of fairway.yaml: --set-file config=fairway.yaml. The chart takes the ports from it.
config: |
  dns: {listen: ["0.0.0.0:5353"]}
  http: {listen: ["0.0.0.0:9553"]}
# More files of /etc/fairway by name, such as zone files, included files and hooks.
files: {}
# Names of existing Secrets. Each one is mounted at /etc/fairway-secrets/NAME.
secrets: []
# Reload when `config`, `files` or a Secret changes.
reloadOnChange: true

# Each pod is a name server with its own state.
replicaCount: 1
# A terminating pod keeps answering for so long, until its load balancer has noticed.
shutdownDelaySeconds: 30

persistence:
  size: 2Gi
  # Default: the cluster's default class.
  storageClass: ""

# DNS, at port 53 over UDP and TCP.
service:
  type: LoadBalancer
  annotations: {}
  loadBalancerIP: ""
  # Local preserves the address of the resolver, which routing by location and rate limiting need.
  externalTrafficPolicy: Local
  # Merged into the Service's spec, for example {ipFamilyPolicy: PreferDualStack, loadBalancerSourceRanges: [10.0.0.0/8]}.
  spec: {}

# The headless Service of the status page and the metrics.
podsService:
  spec: {}

# Remote control and the cluster link. This Service exists if `config` has one of them.
controlService:
  type: ClusterIP
  annotations: {}
  loadBalancerSourceRanges: []
  spec: {}

serviceAccount:
  annotations: {}

rbac:
  # Allow the pods to list and watch the objects of this cluster that have addresses.
  create: true
  # Only in these namespaces. Default: in all.
  namespaces: []

podDisruptionBudget:
  enabled: true
  maxUnavailable: 1

# Both need the Prometheus Operator.
serviceMonitor:
  enabled: false
  interval: 15s
  labels: {}
prometheusRule:
  enabled: false
  # The rules for all name servers. Set it to false in all but one release of a Prometheus.
  shared: true
  # Only the rules about Fairway's own health. Set it to true if the configuration has `alerts.alertmanager`.
  healthOnly: false
  labels: {}

# OpenShift assigns the ids: set runAsUser, runAsGroup and fsGroup to null there.
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 999
  runAsGroup: 999
  fsGroup: 999
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}

resources:
  requests: {cpu: 100m, memory: 128Mi}
env: []
extraVolumes: []
extraVolumeMounts: []
podAnnotations: {}
podLabels: {}
priorityClassName: ""
nodeSelector: {}
tolerations: []
# Default: pods prefer different nodes.
affinity: {}
# A constraint without a labelSelector counts the pods of this release.
topologySpreadConstraints: []
