# The chart's settings, with their defaults. docs/how-to/kubernetes.md explains how to use them. Unknown keys are refused.
# A chart that depends on this one may also set `enabled`, for its `condition: deposito.enabled`.

# The number of pods. One pod has no redundancy, and three survive the loss of one. Avoid two: a write then needs both.
# Before you lower this number, run `deposito node remove` for each pod that will go.
replicas: 3

image:
  # Where you have pushed the image that `docker build` makes from a checkout.
  repository: deposito
  # Empty for the chart's own release.
  tag: ""
  pullPolicy: IfNotPresent
  # Names of Secrets.
  pullSecrets: []

rootKey:
  # An empty value keeps the one that is in use. An install then takes `admin`, and generates the password.
  user: ""
  password: ""
  # Instead of both: a Secret with the keys rootUser and rootPassword.
  existingSecret: ""

clusterSecrets:
  # A Secret with the keys joinSecret and adminToken, each of 16 or more random characters. Empty to generate both.
  existingSecret: ""

encryption:
  # A Secret whose entry `key` is NAME:BASE64, from `deposito encryption generate`. During a rotation, `otherKey` is the
  # previous one. The chart never generates it, because the files are lost with it.
  existingSecret: ""

# A job applies buckets, policies and users at each install, upgrade and rollback.
#
# buckets:
#   - name: site
#     public: true          # everyone may list and read; false closes it again
#     versioning: enabled   # or suspended
# policies:
#   - name: read-site
#     statements:
#       - { Effect: Allow, Action: ["s3:GetObject"], Resource: ["arn:aws:s3:::site/*"] }
# users:
#   - name: app
#     policies: [read-site]
#     password: a long password   # or: existingSecret: { name: app, key: password }
buckets: []
policies: []
users: []
# When a user or `public: true` leaves the values, disable that user or close that bucket. Nothing is deleted.
# With false, what you take out stays as it is. A rollback follows the setting of the revision that it returns to.
withdrawRemoved: true

# Kubernetes refuses to change these for an existing StatefulSet.
persistence:
  # Volumes of each pod, mounted at /data1, /data2 and so on.
  disks: 1
  size: 100Gi
  # Empty for the cluster's default.
  storageClass: ""
  # For one pod with one disk: a claim to use instead, such as that of a MinIO to import.
  existingClaim: ""

service:
  type: ClusterIP
  s3Port: 9000
  consolePort: 9001
  annotations: {}

# An Ingress is created for each of the two that has a host.
ingress:
  className: ""
  annotations: {}
  s3: { host: "", tlsSecret: "" }
  console: { host: "", tlsSecret: "" }

# HTTPS on the pods' own ports. Connections between pods are encrypted without it.
tls:
  # A Secret with tls.crt, tls.key and ca.crt, whose certificate covers SERVICE.NAMESPACE.svc.
  existingSecret: ""
  # The chart's job, test and ServiceMonitor accept any certificate. Then neither ca.crt nor that name is needed.
  insecureSkipVerify: false

# These need the Prometheus Operator.
monitoring:
  serviceMonitor: false
  # The rules cover all deposito clusters of a Prometheus, so turn them on in one release only.
  alertRules: false
  interval: 30s
  # The labels by which your Prometheus selects both.
  labels: {}

# How long a pod that is told to stop waits until the others can do without it.
stopWaitSeconds: 300
# Lets Kubernetes evict only one pod at a time.
disruptionBudget: true
# required, preferred or none. deposito counts each pod as a machine, so only `required` keeps replicas apart.
antiAffinity: required

# Settings of docs/reference/configuration.md, such as defaultReplicas or trustedProxies.
config: {}
# Further variables of the server, by name. Put DEPOSITO_NOTIFY, which says where problems are sent, into a Secret.
env: {}
envFrom: []

resources:
  requests: { cpu: 500m, memory: 1Gi }
# For the pods of the Jobs and of `helm test`. It adds to requests of 100m and 128Mi, and a memory limit of 512Mi.
jobResources: {}
# Makes `helm template` name the set-up's Jobs the same each time. Apply its hooks too, or a change can be missed.
stableJobNames: false
# The ids under which all pods run. Set each to null where the platform assigns them.
podSecurityContext: { runAsUser: 1000, runAsGroup: 1000, fsGroup: 1000 }
podLabels: {}
podAnnotations: {}
nodeSelector: {}
nodeAffinity: {}
tolerations: []
topologySpreadConstraints: []
priorityClassName: ""
clusterDomain: cluster.local
# The name of the StatefulSet and the Service. Empty for the release's name, with -deposito unless it has that word.
fullnameOverride: ""
