# See docs/operating/containers.md.

# Required: the image that you built and pushed, with its tag or digest.
image: ""
imagePullSecrets: []

# Number of pods. If null, it is cluster.initialNodes. Each further pod waits until you join it with a token.
replicas: null

# You cannot change these settings after installation. See docs/operating/capacity.md.
cluster:
  # Number of nodes that form the cluster automatically: three or more.
  initialNodes: 3
  shards: 64
  # Threads that serve shards on each node.
  nodesPerProcess: 1

# Each pod's volume. Kubernetes does not let you change these values later; resize the claims instead.
storage:
  size: 20Gi
  # If empty, the default storage class is used.
  className: ""

# Host name that users open over HTTPS, such as chat.example.org.
host: ""
# Addresses or networks that the ingress controller connects from. Only they may report a client's address.
trustedProxies: []

ingress:
  enabled: false
  className: ""
  annotations: {}
  # Secret with the certificate for `host`. If empty, the controller chooses the certificate.
  tlsSecret: ""

# See docs/operating/accounts.md.
accounts:
  # Who can register: open, invite or closed.
  registration: invite
  passwordLogin: true
  # Whether users can search for each other by name.
  directory: false
  # public: people are strangers to each other, with message requests and strict limits. organization: they are not.
  trust: public
  # Users must log in again after this time. 0 means never.
  maxLoginAgeSeconds: 0

# Single sign-on, which is off while `issuer` is empty. It requires `host`. See docs/operating/sso.md.
oidc:
  issuer: ""
  clientId: ""
  # An existing Secret, and its key that contains the client secret. Leave the name empty for a public client.
  clientSecret: {name: "", key: client-secret}
  # auto, client_secret_basic or client_secret_post.
  clientAuthMethod: auto
  # Name of the provider on the login button.
  name: SSO
  scopes: openid profile email
  # The claim that identifies a person.
  subjectClaim: sub
  usernameClaim: preferred_username
  # NAME=VALUE of a claim that users must have, such as groups=staff.
  requiredClaim: ""
  createAccounts: true

# Calls, which are off while `turnUrls` is empty. The chart does not run a TURN relay. See docs/operating/calls.md.
calls:
  # Up to eight URLs of your relay, such as turn:turn.example.org:3478.
  turnUrls: []
  # An existing Secret, and its key that contains coturn's static-auth-secret.
  turnSecret: {name: "", key: turn-secret}

# Secret with the CA for TLS between nodes, as tls.crt and tls.key. If empty, the chart creates one and keeps it.
# Set this if you deploy the output of `helm template`, which would contain a different CA each time. Create the CA
# with `chasqui cluster init-certs`, and pass the name of the StatefulSet as --cluster.
peerCaSecret: ""

# Further settings, such as {CHASQUID_LOG_LEVEL: debug}. See docs/reference/configuration.md.
env: {}
# Further volumes, such as a Secret with object store credentials. Give a Secret `defaultMode: 0440`.
extraVolumes: []
extraVolumeMounts: []

# DoNotSchedule requires the spread, and ScheduleAnyway only prefers it.
spread:
  # DoNotSchedule gives each pod its own machine. For a trial on one machine, set ScheduleAnyway.
  machines: DoNotSchedule
  # DoNotSchedule needs Kubernetes 1.28, and machines in three zones with the label topology.kubernetes.io/zone.
  zones: ScheduleAnyway

# RollingUpdate restarts the pods after an upgrade. With OnDelete, you evict them, which respects the disruption budget.
updateStrategy: RollingUpdate
# Whether `helm upgrade` may start a rolling update while a pod is down. The cluster then stops during each restart.
allowUnreadyUpgrade: false

# For a restore or a recovery: new pods mount their volumes without serving, and `kubectl exec` runs chasqui with the
# server's settings. Running pods serve until you delete them. Pass it with --set, and keep it out of your values file.
maintenance: false

# The block cache is a quarter of the memory request, unless `env` sets CHASQUID_STORAGE_BLOCK_CACHE_BYTES.
resources:
  requests: {cpu: 500m, memory: 1Gi}
nodeSelector: {}
tolerations: []
podAnnotations: {}

# DNS domain of the Kubernetes cluster.
clusterDomain: cluster.local
