# The image of `./dev package`: load it into the cluster's nodes, or push it to your registry and name it here.
image: moldau:latest
imagePullPolicy: IfNotPresent
imagePullSecrets: []

# Pods. Move a broker's replicas away before you lower this.
replicas: 3
# The first so many pods are controllers too. This cannot change after the installation.
controllers: 3

# Keys of server.properties. They override the chart's defaults: a replication factor of 3 and
# min.insync.replicas=2, or less in a smaller cluster.
config: {}

storage:
  size: 10Gi
  className: ""  # the cluster's default

resources:
  requests:
    cpu: 250m
    memory: 256Mi

clusterDomain: cluster.local
# Before a pod stops, it waits this long for /safe-to-stop to say yes, and then stops anyway. 0: it does not wait. Neither does
# it with fewer than three controllers, where no controller can be spared.
safeToStopWaitSeconds: 120
# The time to shut down after that.
terminationGracePeriodSeconds: 180
podAnnotations: {}
nodeSelector: {}
tolerations: []
affinity: {}  # the default prefers one pod on each machine
