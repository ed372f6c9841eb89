{{- define "quorate.name" -}}
{{- .Values.nameOverride | default .Chart.Name | trunc 63 | trimSuffix "-" -}}
{{- end -}}

{{/* At most 52 characters, because Kubernetes appends a hash to it in a label of the pods. */}}
{{- define "quorate.fullname" -}}
{{- $name := include "quorate.name" . -}}
{{- $default := ternary .Release.Name (printf "%s-%s" .Release.Name $name) (contains $name .Release.Name) -}}
{{- .Values.fullnameOverride | default $default | replace "." "-" | trunc 52 | trimSuffix "-" -}}
{{- end -}}

{{- define "quorate.selectorLabels" -}}
app.kubernetes.io/name: {{ include "quorate.name" . | quote }}
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end -}}

{{- define "quorate.labels" -}}
{{ include "quorate.selectorLabels" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | replace "+" "_" }}
{{- end -}}

{{/* Not empty if port 2181 is open. */}}
{{- define "quorate.plaintext" -}}
{{- if or (not .Values.tls.enabled) .Values.tls.allowPlaintext }}true{{ end -}}
{{- end -}}

{{- define "quorate.clientPorts" -}}
{{- if include "quorate.plaintext" . }}
- {name: client, port: 2181, targetPort: client}
{{- end }}
{{- if .Values.tls.enabled }}
- {name: client-tls, port: 2281, targetPort: client-tls}
{{- end }}
{{- end -}}

{{- define "quorate.zooCfg" -}}
{{- $name := include "quorate.fullname" . -}}
dataDir=/data
{{- if .Values.persistence.dataLog.enabled }}
dataLogDir=/datalog
{{- end }}
standaloneEnabled=false
reconfigEnabled=false
quorumListenOnAllIPs=true
metricsProvider.httpPort=7000
admin.serverAddress={{ ternary "0.0.0.0" "127.0.0.1" .Values.admin.expose }}
{{- if .Values.clusterSecret.enabled }}
clusterSecretFile=/secrets/cluster/cluster-secret
{{- end }}
{{- if .Values.tls.enabled }}
secureClientPort=2281
ssl.keyStore.location=/conf/key-store.pem
ssl.clientAuth={{ .Values.tls.clientAuth }}
{{- if ne .Values.tls.clientAuth "none" }}
ssl.trustStore.location=/secrets/tls/ca.crt
{{- end }}
{{- end }}
{{- $own := list "dataDir" "dataLogDir" "myid" "dynamicConfigFile" "clientPort" "secureClientPort" "standaloneEnabled" "reconfigEnabled" "quorumListenOnAllIPs" "clusterSecretFile" "metricsProvider.httpPort" "admin.serverAddress" "admin.serverPort" }}
{{- $config := deepCopy (.Values.config | default dict) }}
{{- if .Values.admin.expose }}
{{- /* The console answers only to host names that it knows. */}}
{{- $service := printf "%s.%s" $name .Release.Namespace }}
{{- $hosts := list $name $service (print $service ".svc") (print $service ".svc." .Values.clusterDomain) (get $config "admin.consoleHosts") }}
{{- $_ := set $config "admin.consoleHosts" (compact $hosts | join ",") }}
{{- end }}
{{- range $key, $value := $config }}
{{- if or (has $key $own) (hasPrefix "server." $key) }}
{{- fail (printf "config must not set %s, because the chart does" $key) }}
{{- end }}
{{- if kindIs "string" $value }}
{{ $key }}={{ replace "\\" "\\\\" $value }}
{{- else if and (kindIs "bool" $value) (has $key (list "forceSync" "skipACL" "leaderServes")) }}
{{- /* YAML reads yes and no as booleans, but these settings take only those words. */}}
{{ $key }}={{ ternary "yes" "no" $value }}
{{- else if not (kindIs "invalid" $value) }}
{{- /* Printed plainly, a large number would have an exponent. */}}
{{ $key }}={{ toJson $value }}
{{- end }}
{{- end }}
{{- range until (int .Values.replicaCount) }}
server.{{ add1 . }}={{ $name }}-{{ . }}.{{ $name }}-headless.{{ $.Release.Namespace }}.svc.{{ $.Values.clusterDomain }}:2888:3888
{{- if include "quorate.plaintext" $ }};2181{{ end }}
{{- end }}
{{- end -}}

{{/* The number of pods. It refuses a step after which the remaining servers could not retire the others. */}}
{{- define "quorate.replicas" -}}
{{- $wanted := int .Values.replicaCount -}}
{{- $running := lookup "apps/v1" "StatefulSet" .Release.Namespace (include "quorate.fullname" .) | dig "spec" "replicas" 0 -}}
{{- $before := max $running .Values.keepReplicas -}}
{{- $majority := add1 (div $before 2) -}}
{{- if lt $wanted $majority -}}
{{- fail (printf "replicaCount=%d would leave no majority of the %d servers; the lowest possible in one step is %d" $wanted $before $majority) -}}
{{- end -}}
{{- max $wanted .Values.keepReplicas -}}
{{- end -}}

{{- define "quorate.claim" -}}
accessModes: [ReadWriteOnce]
{{- with .storageClass }}
storageClassName: {{ quote . }}
{{- end }}
resources:
  requests:
    storage: {{ quote .size }}
{{- end -}}
