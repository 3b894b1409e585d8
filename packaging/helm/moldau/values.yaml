# The image of `./dev package`: load it into the cluster's nodes, or push it to your registry and name it here.
image: moldau:latest
imagePullPolicy: IfNotPresent
imagePullSecrets: []

# The name of the StatefulSet and the bootstrap service, and the prefix of the others. The default comes from the release's name.
# This cannot change after the installation.
fullnameOverride: ""

# Brokers. Move a broker's replicas away before you lower this.
replicas: 3
# The first so many pods are controllers too. This cannot change after the installation. For a single pod, set both to 1.
controllers: 3
separateControllers:
  # Runs the controllers in pods of their own, with node ids from 1000. This cannot change after the installation.
  enabled: false
  # storage.className, resources, nodeSelector, tolerations and affinity can be set here too. They default to those of the brokers.
  storage:
    size: 10Gi

# Keys of server.properties.
# A list is joined, and a block keeps its line breaks. Backslashes are escapes, as in a properties file.
# Quote a name or password that looks like a number or a boolean, and a number from 2^53 on. Otherwise the chart refuses it.
# If a key has the type `password` or holds a plugin's secret, the file is stored in a Secret instead of a ConfigMap.
config: {}
# The cluster stores the first min.insync.replicas that `config` sets. To change it later, run `moldau config alter` and repeat the value here.
appliedMinInsyncReplicas: 0

# Topics, users, ACLs and quotas in the format of `moldau apply`, here or with --set-file apply=cluster.yaml. A job applies them
# after each installation and upgrade, and removes nothing. It takes passwords from the three values below.
apply:

# The container's `env` and `envFrom`. KAFKA_* variables override `config`. The chart moves their passwords into a Secret.
extraEnv: []
extraEnvFrom: []
# Names of Secrets. Each is mounted at /etc/kafka/secrets/NAME.
extraSecrets: []
# More `volumes` and `volumeMounts` for the pods of the nodes.
extraVolumes: []
extraVolumeMounts: []

# `tls` and `sasl` secure all Kafka listeners: CLIENT (9092), CONTROLLER (9093) and INTERNAL (9094).
# Turning either on or off is refused until you delete the StatefulSets, because all pods must restart at once.
tls:
  # A Secret with tls.crt, tls.key and ca.crt. The certificate needs the usages serverAuth and clientAuth, the name
  # *.NAME-nodes.NAMESPACE.svc.cluster.local, and the bootstrap service's name. Pods reload the files when they change.
  secretName: ""
  # An entry of that Secret with both the private key and the certificate. It replaces tls.crt and tls.key.
  combinedKey: ""
  # Client certificates on CLIENT: none, requested or required. The other listeners always require one.
  clientAuth: none
sasl:
  # A Secret whose keys are PLAIN users and whose values are their passwords. Pods read it when they start.
  # It must have the user `node`, which only the pods use. Create SCRAM users with `moldau user set`.
  secretName: ""
  mechanisms: [PLAIN, SCRAM-SHA-512]  # of CLIENT; OAUTHBEARER takes its keys from `config`

# Listeners for clients outside Kubernetes, with the TLS and SASL settings of CLIENT. Each has a bootstrap service and one service
# for each broker. In `host` and `annotations`, {id} is the broker's id, or "bootstrap".
# Each needs a login or loadBalancerSourceRanges, unless `config` sets moldau.trusted.networks.
externalListeners: []
#  - name: outside
#    port: 9095
#    type: LoadBalancer            # or NodePort; or ClusterIP behind your own proxy
#    host: kafka-{id}.example.com  # with NodePort, the default is the address of the pod's machine
#    advertisedPort: 443           # the default is `port`, or the broker's node port
#    nodePort: 30090               # only with NodePort: the bootstrap port. Broker N gets nodePort + 1 + N.
#    annotations: {}
#    loadBalancerSourceRanges: []

# Only the release's own pods reach the ports of the controllers and the brokers. It needs a network plugin that enforces such policies.
networkPolicy:
  enabled: true
  clients: []  # who reaches 9092, 9404 and the registry, as the `from` of an ingress rule; empty: everyone

schemaRegistry:
  # Each broker serves the built-in schema registry, with the TLS and SASL settings of CLIENT. The bootstrap service gets its port.
  enabled: false
  port: 8081

backup:
  # One pod runs `moldau backup run`, with the identity, the service account and the variables of the nodes. Its metrics are on port 9405.
  enabled: false
  # A Secret with the file store.properties, which has the rsm.config.* keys of a bucket.
  secretName: ""
  keep: ""  # such as 14d; empty: no point is deleted
  extraArgs: []  # such as [--credentials, --exclude-topics, scratch-.*]
  resources:
    requests:
      cpu: 100m
      memory: 256Mi

rack:
  # Spreads the pods over topologyKey, sets broker.rack, and lets consumers fetch from their own rack.
  enabled: false
  # The rack is the pod's label of this name. Kubernetes copies the zone from the node from version 1.35 on.
  topologyKey: topology.kubernetes.io/zone
  # Otherwise, give the rack of each Kubernetes node: {worker-1: a, worker-2: b}. A pod without a rack does not start.
  byNode: {}

storage:
  size: 10Gi
  className: ""  # the cluster's default

resources:
  requests:
    cpu: 250m
    memory: 256Mi

serviceAccount:
  create: false
  name: ""  # the default is the StatefulSet's name with `create`, and otherwise the namespace's default account
  annotations: {}  # such as the role for tiered storage

podMonitor:
  enabled: false  # needs the Prometheus Operator; every pod can then read the metrics, also with a login on the listeners
  labels: {}  # those that your Prometheus selects
  interval: ""  # the default of your Prometheus

clusterDomain: cluster.local
# Before a pod stops, it waits this long for /safe-to-stop to say yes, and then stops anyway. 0: it does not wait. Neither does
# it if no pod can be spared: with fewer than three controllers among the pods, or as the only broker.
safeToStopWaitSeconds: 120
# The time to shut down after that.
terminationGracePeriodSeconds: 180
podLabels: {}
podAnnotations: {}
# Overrides these defaults: runAsNonRoot, 1000 for runAsUser, runAsGroup and fsGroup, fsGroupChangePolicy OnRootMismatch, and the
# seccompProfile RuntimeDefault. null removes one, as OpenShift needs for the three ids.
podSecurityContext: {}
priorityClassName: ""
nodeSelector: {}
tolerations: []
# Lets several brokers, or several controllers, run on one machine. Its loss can then take all replicas of a partition.
shareMachines: false
affinity: {}  # replaces the rule of shareMachines
