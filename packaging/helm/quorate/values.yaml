# See docs/kubernetes.md.

# The number of servers, from 1 to 7. All of them vote, so choose an odd number.
replicaCount: 3
# For a scale-down without a pause: the previous replicaCount. The surplus pods keep running and voting until this is 0 again.
keepReplicas: 0

image:
  # No image is published. Build packaging/docker/Dockerfile and push it to your registry.
  repository: quorate
  # The default is the chart's appVersion.
  tag: ""
  pullPolicy: IfNotPresent
imagePullSecrets: []

nameOverride: ""
fullnameOverride: ""
clusterDomain: cluster.local

# Lines of zoo.cfg (docs/settings.md). The chart sets the directories, ports and server lines itself.
config:
  tickTime: 2000
  initLimit: 10
  syncLimit: 5
  maxClientCnxns: 60
  4lw.commands.whitelist: srvr,ruok,mntr

# A Secret with further lines of zoo.cfg, such as DigestAuthenticationProvider.superDigest.
secretConfig:
  existingSecret: ""
  key: zoo.cfg

# Authenticates and encrypts the connections between the servers.
clusterSecret:
  enabled: true
  # If this is empty, the chart creates a random secret and keeps it across upgrades. That needs access to the cluster, so
  # name a Secret here if you deploy with `helm template` or Argo CD.
  existingSecret: ""
  key: cluster-secret

# TLS for clients, on port 2281.
tls:
  enabled: false
  # A Secret with tls.key and tls.crt and, unless clientAuth is none, ca.crt.
  existingSecret: ""
  # Whether clients must present a certificate: need, want or none.
  clientAuth: need
  # true keeps port 2181 open as well.
  allowPlaintext: false

# The admin server and the web console, on port 8080. `kubectl port-forward` always reaches them.
admin:
  # true opens the port to other pods, and adds it to the client service.
  expose: false

# Kubernetes does not allow these to change after the installation.
persistence:
  size: 8Gi
  # The default is the cluster's default class.
  storageClass: ""
  # The directory on the volume that is dataDir; by default, its root.
  subPath: ""
  # A second volume for the log.
  dataLog:
    enabled: false
    size: 8Gi
    storageClass: ""

# The service for clients.
service:
  type: ClusterIP
  annotations: {}

podDisruptionBudget:
  enabled: true
  maxUnavailable: 1

# For the Prometheus Operator.
serviceMonitor:
  enabled: false
  interval: 30s
  labels: {}

startupProbe:
  periodSeconds: 2
  timeoutSeconds: 2
  failureThreshold: 300
livenessProbe:
  periodSeconds: 10
  timeoutSeconds: 5
  failureThreshold: 3
readinessProbe:
  periodSeconds: 2
  timeoutSeconds: 2
  failureThreshold: 2
minReadySeconds: 15
terminationGracePeriodSeconds: 30

# The tree's memory limit follows the container's.
resources:
  requests:
    cpu: 100m
    memory: 256Mi
  limits:
    memory: 1Gi

podSecurityContext:
  runAsNonRoot: true
  runAsUser: 1000
  runAsGroup: 1000
  fsGroup: 1000
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile:
    type: RuntimeDefault
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities:
    drop: [ALL]

# Keeps the servers on different nodes: soft, hard or none. `affinity` replaces it.
podAntiAffinity: soft
affinity: {}
topologySpreadConstraints: []
nodeSelector: {}
tolerations: []
priorityClassName: ""
podAnnotations: {}
podLabels: {}
extraEnv: []
extraVolumes: []
extraVolumeMounts: []
