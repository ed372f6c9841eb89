{{/*
`helm upgrade --reuse-values` passes the defaults of the installed chart, not those of this one. So every value that
0.1.0 lacks may be missing, and the templates read it with a default of their own.
*/}}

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

{{/* The pods of hooks and backups have another name, so that no service routes to them. */}}
{{- define "quorate.jobSelectorLabels" -}}
app.kubernetes.io/name: {{ printf "%s-jobs" (include "quorate.name" . | trunc 58) | quote }}
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end -}}

{{/* An object's metadata. It takes `root`, and optionally the name's `suffix`, `labels` and `annotations`. */}}
{{- define "quorate.metadata" -}}
{{- $chart := .root.Chart -}}
{{- $own := dict "app.kubernetes.io/version" $chart.AppVersion "app.kubernetes.io/managed-by" .root.Release.Service "helm.sh/chart" (printf "%s-%s" $chart.Name $chart.Version | replace "+" "_") -}}
name: {{ include "quorate.fullname" .root }}{{ .suffix | default "" }}
namespace: {{ quote .root.Release.Namespace }}
labels:
  {{- merge (include "quorate.selectorLabels" .root | fromYaml) $own (.labels | default dict) (.root.Values.commonLabels | default dict) | toYaml | nindent 2 }}
{{- with merge dict (.annotations | default dict) (.root.Values.commonAnnotations | default dict) }}
annotations:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- end -}}

{{/* The number of servers. */}}
{{- define "quorate.size" -}}
{{- max .Values.replicaCount .Values.keepReplicas -}}
{{- end -}}

{{- define "quorate.minServerId" -}}
{{- dig "minServerId" 1 (merge dict .Values) | int -}}
{{- end -}}

{{- define "quorate.serviceAccount" -}}
{{- (.Values.serviceAccount).name | default (ternary (include "quorate.fullname" .) "" ((.Values.serviceAccount).create | default false)) -}}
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

{{/* zoo.cfg without the server lines. */}}
{{- define "quorate.settings" -}}
{{- $name := include "quorate.fullname" . -}}
dataDir=/data
{{- if .Values.persistence.dataLog.enabled }}
dataLogDir=/datalog
{{- end }}
standaloneEnabled=false
reconfigEnabled=false
reloadServerLines=true
quorumListenOnAllIPs=true
clientPortListenOnAllIPs=true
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
{{- if (.Values.migration).existingSecret }}
migration.source=/secrets/migration/source.cfg
{{- else if (.Values.migration).source }}
migration.source=/chart/source.cfg
{{- end }}
{{- if and (.Values.sasl).enabled (not (dig "required" true .Values.sasl)) }}
sessionRequireClientSASLAuth=false
{{- end }}
{{- $own := list "dataDir" "dataLogDir" "myid" "dynamicConfigFile" "clientPort" "secureClientPort" "standaloneEnabled" "reconfigEnabled" "reloadServerLines" "quorumListenOnAllIPs" "clientPortListenOnAllIPs" "clusterSecretFile" "metricsProvider.httpPort" "admin.serverAddress" "admin.serverPort" }}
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
{{- end -}}

{{/*
The addresses in a server line, with POD for the pod's name. The client part repeats the host name, because Curator would otherwise
remember the pod's IP address, which changes with every restart.
*/}}
{{- define "quorate.addresses" -}}
{{- $host := printf "POD.%s-headless.%s.svc.%s" (include "quorate.fullname" .) .Release.Namespace .Values.clusterDomain -}}
{{ $host }}:2888:3888
{{- if include "quorate.plaintext" . }};{{ $host }}:2181{{ end }}
{{- end -}}

{{/* persistence.guard, or false if there are no volumes or `config` decides. */}}
{{- define "quorate.guardWish" -}}
{{- $applies := and (dig "enabled" true .Values.persistence) (not (hasKey (.Values.config | default dict) "db.autocreate")) -}}
{{- ternary (dig "guard" "auto" .Values.persistence) false $applies -}}
{{- end -}}

{{/*
Not empty if the chart keeps empty volumes from starting a new cluster, apart from the first start that guard.yaml allows. Servers
that follow ZooKeeper need no guard, because they take no clients before they have its data.
*/}}
{{- define "quorate.isGuarded" -}}
{{- $wish := include "quorate.guardWish" . -}}
{{- $isFollowing := or (.Values.migration).source (.Values.migration).existingSecret (get (.Values.config | default dict) "migration.source") -}}
{{- if or (eq $wish "true") (and (eq $wish "auto") (not $isFollowing)) }}true{{ end -}}
{{- end -}}

{{/* The data of the ConfigMap that pods mount at /chart. */}}
{{- define "quorate.files" -}}
zoo.cfg: |
  {{- include "quorate.settings" . | nindent 2 }}
  {{- if include "quorate.isGuarded" . }}
  db.autocreate=false
  {{- end }}
  {{- range until (include "quorate.size" . | int) }}
  server.{{ add . (include "quorate.minServerId" $) }}={{ include "quorate.addresses" $ | replace "POD" (printf "%s-%d" (include "quorate.fullname" $) .) }}
  {{- end }}
guard: {{ include "quorate.guardWish" . | quote }}
{{- with (.Values.migration).source }}
source.cfg: {{ toJson . }}
{{- end }}
{{- range $file := list "start.sh" "check.sh" "backup.sh" }}
{{ $file }}: |
  {{- $.Files.Get (print "files/" $file) | trim | nindent 2 }}
{{- end }}
{{- end -}}
