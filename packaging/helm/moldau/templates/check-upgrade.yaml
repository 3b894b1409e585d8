{{- /* Refuses changes that would harm the installed cluster, or have no effect on it. It renders nothing. */}}
{{- $name := include "moldau.name" . }}
{{- $namespace := .Release.Namespace }}
{{- $before := include "moldau.installedProperties" . }}
{{- $after := include "moldau.properties" . }}
{{- $brokers := lookup "apps/v1" "StatefulSet" $namespace $name }}

{{- if and .Release.IsUpgrade (not $before) }}
  {{- range (lookup "v1" "Service" $namespace "").items }}
    {{- $labels := .metadata.labels | default dict }}
    {{- if and (eq (get $labels "app.kubernetes.io/name") "moldau") (eq (get $labels "app.kubernetes.io/instance") $.Release.Name)
        (hasSuffix "-nodes" .metadata.name) (ne .metadata.name (print $name "-nodes")) }}
      {{- fail (printf "Another name would replace the cluster with an empty one. Keep fullnameOverride=%s." (trimSuffix "-nodes" .metadata.name)) }}
    {{- end }}
  {{- end }}
{{- end }}

{{- $old := include "moldau.property" (list "controller.quorum.voters" $before) }}
{{- $new := include "moldau.property" (list "controller.quorum.voters" $after) }}
{{- if and $old (ne $old $new) }}
  {{- fail (printf "Changing the voters could split the quorum. Keep controllers, separateControllers.enabled and clusterDomain as installed.\nInstalled: %s\nRequested: %s" $old $new) }}
{{- end }}

{{- $old = include "moldau.property" (list "min.insync.replicas" $before) }}
{{- $new = include "moldau.property" (list "min.insync.replicas" $after) }}
{{- if and $old $new (ne $old $new) (ne (int .Values.appliedMinInsyncReplicas) (int $new)) }}
  {{- fail (printf "min.insync.replicas changes from %s to %s, but the cluster keeps the value that it has stored. Run\n  kubectl -n %s exec %s-0 -- moldau config alter broker default --set min.insync.replicas=%s\nand repeat the upgrade with --set appliedMinInsyncReplicas=%s" $old $new $namespace $name $new $new) }}
{{- end }}

{{- $claim := printf "data-%s-%d" $name (int .Values.replicas) }}
{{- if and (not $brokers) (lookup "v1" "PersistentVolumeClaim" $namespace $claim) }}
  {{- fail (printf "The claim %s would have no broker. Raise replicas, or delete the claim if its broker was decommissioned." $claim) }}
{{- end }}

{{- range $suffix, $pool := include "moldau.pools" . | fromYaml }}
  {{- with lookup "apps/v1" "StatefulSet" $namespace (print $name $suffix) }}
    {{- $old = include "moldau.property" (list "listener.security.protocol.map" $before) | regexFind `\bCONTROLLER:\w+` | default "CONTROLLER:PLAINTEXT" }}
    {{- $new = include "moldau.property" (list "listener.security.protocol.map" $after) | regexFind `\bCONTROLLER:\w+` | default "CONTROLLER:PLAINTEXT" }}
    {{- if and $before (ne $old $new) }}
      {{- fail (printf "A rolling update from %s to %s would split the quorum. Stop all pods, which keeps their volumes, and repeat the upgrade:\n  kubectl -n %s delete statefulset %s --cascade=foreground" $old $new $namespace .metadata.name) }}
    {{- end }}

    {{- $key := ternary "storage" "separateControllers.storage" (not $suffix) }}
    {{- $template := (first .spec.volumeClaimTemplates).spec }}
    {{- $size := $template.resources.requests.storage }}
    {{- $growth := sub (include "moldau.bytes" $pool.storage.size) (include "moldau.bytes" $size) }}
    {{- if lt $growth 0 }}
      {{- fail (printf "Kubernetes cannot shrink volumes. Keep %s.size=%s." $key $size) }}
    {{- else if gt $growth 0 }}
      {{- fail (printf "Kubernetes cannot change %s.size (%s) in a StatefulSet. Enlarge each claim data-%s-N to %v, then run\n  kubectl -n %s delete statefulset %s --cascade=orphan\nand repeat the upgrade. The pods keep running." $key $size .metadata.name $pool.storage.size $namespace .metadata.name) }}
    {{- end }}
    {{- if ne (get $template "storageClassName") ($pool.storage.className | default "") }}
      {{- fail (printf "Kubernetes cannot change the class of a volume. Keep %s.className=%q." $key (get $template "storageClassName")) }}
    {{- end }}
  {{- end }}
{{- end }}
