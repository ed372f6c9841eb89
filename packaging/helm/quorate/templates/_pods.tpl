{{/* What the pods of the servers, the hooks and the backups have in common. */}}

{{- define "quorate.podBasics" -}}
enableServiceLinks: false
{{- range $key := list "imagePullSecrets" "nodeSelector" "tolerations" "priorityClassName" }}
{{- with get $.Values $key }}
{{ dict $key . | toYaml }}
{{- end }}
{{- end }}
{{- $context := deepCopy (.Values.podSecurityContext | default dict) }}
{{- /* OpenShift refuses ids outside a range of its own, and assigns them if there are none. */}}
{{- $adapt := .Values.adaptSecurityContext | default "disabled" }}
{{- if or (eq $adapt "force") (and (eq $adapt "auto") (.Capabilities.APIVersions.Has "security.openshift.io/v1")) }}
{{- $context = omit $context "runAsUser" "runAsGroup" "fsGroup" }}
{{- end }}
{{- with $context }}
securityContext:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- end -}}

{{- define "quorate.containerBasics" -}}
{{ include "quorate.containerWithoutResources" . }}
{{- with .Values.resources }}
{{ dict "resources" . | toYaml }}
{{- end }}
{{- end -}}

{{- define "quorate.containerWithoutResources" -}}
image: {{ printf "%s:%s" .Values.image.repository (.Values.image.tag | default .Chart.AppVersion) | quote }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
terminationMessagePolicy: FallbackToLogsOnError
{{- with .Values.securityContext }}
{{ dict "securityContext" . | toYaml }}
{{- end }}
{{- end -}}

{{- define "quorate.jobPodMetadata" -}}
labels:
  {{- merge (include "quorate.jobSelectorLabels" . | fromYaml) ((.Values.hooks).podLabels | default dict) (.Values.commonLabels | default dict) | toYaml | nindent 2 }}
{{- with merge dict ((.Values.hooks).podAnnotations | default dict) (.Values.commonAnnotations | default dict) }}
annotations:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- end -}}

{{/* The Secrets that a server reads, as a JSON list. Each is mounted at /secrets/DIRECTORY, and `files` maps its keys to file names. */}}
{{- define "quorate.secrets" -}}
{{- $all := list -}}
{{- with .Values.clusterSecret -}}
{{- if .enabled -}}
{{- $name := .existingSecret | default (printf "%s-cluster-secret" (include "quorate.fullname" $)) -}}
{{- $key := ternary "cluster-secret" .key (empty .existingSecret) -}}
{{- $all = append $all (dict "volume" "cluster-secret" "directory" "cluster" "name" $name "files" (dict $key "cluster-secret") "isGenerated" (empty .existingSecret)) -}}
{{- end -}}
{{- end -}}
{{- with .Values.secretConfig.existingSecret -}}
{{- $all = append $all (dict "volume" "secret-config" "directory" "config" "name" . "files" (dict $.Values.secretConfig.key "zoo.cfg")) -}}
{{- end -}}
{{- with (.Values.superUser).existingSecret -}}
{{- $all = append $all (dict "volume" "super-user" "directory" "super" "name" . "files" (dict ($.Values.superUser.key | default "password") "password")) -}}
{{- end -}}
{{- with (.Values.migration).existingSecret -}}
{{- $all = append $all (dict "volume" "migration" "directory" "migration" "name" . "files" (dict "zoo.cfg" "source.cfg")) -}}
{{- end -}}
{{- if (.Values.sasl).enabled -}}
{{- $name := required "sasl.enabled needs sasl.existingSecret, a Secret with the users' passwords" .Values.sasl.existingSecret -}}
{{- $all = append $all (dict "volume" "sasl" "directory" "sasl" "name" $name "files" (dict (.Values.sasl.key | default "server-password") "passwords")) -}}
{{- end -}}
{{- if .Values.tls.enabled -}}
{{- $name := required "tls.enabled needs tls.existingSecret, a Secret with tls.key and tls.crt" .Values.tls.existingSecret -}}
{{- $files := dict "tls.key" "tls.key" "tls.crt" "tls.crt" -}}
{{- if ne .Values.tls.clientAuth "none" }}{{ $_ := set $files "ca.crt" "ca.crt" }}{{ end -}}
{{- $all = append $all (dict "volume" "tls" "directory" "tls" "name" $name "files" $files "hasAllKeys" true) -}}
{{- end -}}
{{- toJson $all -}}
{{- end -}}

{{/* Only root and the pod's fsGroup may read a Secret, unless the server's user would then be locked out. */}}
{{- define "quorate.secretMode" -}}
{{- $context := .Values.podSecurityContext | default dict -}}
{{- if and (not $context.fsGroup) (or $context.runAsUser (.Values.securityContext).runAsUser) }}292{{ else }}288{{ end -}}
{{- end -}}

{{/* The volumes that start.sh needs, apart from the data. It takes `root`, the `configMap`'s name, and `isHook`. */}}
{{- define "quorate.volumes" -}}
# In memory, because it holds copies of secrets.
- name: conf
  emptyDir: {medium: Memory, sizeLimit: 16Mi}
# For Kerberos's replay cache.
- name: tmp
  emptyDir: {}
- name: chart
  configMap: {name: {{ .configMap }}}
{{- range include "quorate.secrets" .root | fromJsonArray }}
- name: {{ .volume }}
  secret:
    secretName: {{ quote .name }}
    defaultMode: {{ include "quorate.secretMode" $.root }}
    {{- if $.isHook }}
    optional: true
    {{- end }}
    {{- if not .hasAllKeys }}
    items:
      {{- range $key, $path := .files }}
      - {key: {{ quote $key }}, path: {{ $path }}}
      {{- end }}
    {{- end }}
{{- end }}
{{- end -}}

{{- define "quorate.volumeMounts" -}}
- {name: conf, mountPath: /conf}
- {name: tmp, mountPath: /var/tmp}
- {name: chart, mountPath: /chart, readOnly: true}
{{- range include "quorate.secrets" . | fromJsonArray }}
- {name: {{ .volume }}, mountPath: /secrets/{{ .directory }}, readOnly: true}
{{- end }}
{{- end -}}

{{/* The variables of start.sh, and those that let quorate's commands connect to `host`. It takes `root` too. */}}
{{- define "quorate.env" -}}
{{- $values := .root.Values -}}
- {name: MIN_SERVER_ID, value: {{ include "quorate.minServerId" .root | quote }}}
{{- if include "quorate.plaintext" .root }}
- {name: QUORATE_SERVER, value: "{{ .host }}:2181"}
{{- else }}
# The commands present the servers' own certificate, and trust no other chain, so the host's name does not matter.
- {name: QUORATE_SERVER, value: "{{ .host }}:2281"}
- {name: QUORATE_TLS_KEY, value: /conf/key-store.pem}
- {name: QUORATE_TLS_CA, value: /conf/key-store.pem}
- {name: QUORATE_TLS_NO_VERIFY_HOST, value: "1"}
{{- end }}
{{- if ($values.sasl).enabled }}
- {name: ZOO_ENABLE_AUTH, value: "yes"}
- {name: ZOO_SERVER_USERS, value: {{ $values.sasl.users | default list | join "," | required "sasl.enabled needs at least one name in sasl.users" | quote }}}
- {name: ZOO_SERVER_PASSWORDS_FILE, value: /secrets/sasl/passwords}
- {name: QUORATE_JAAS, value: /conf/generated-jaas.conf}
{{- end }}
{{- with $values.extraEnv }}
{{ toYaml . }}
{{- end }}
{{- end -}}

{{/* The volumes for the data and the log, as a JSON list. `kind` is template, existing or none. */}}
{{- define "quorate.stores" -}}
{{- $persistence := .Values.persistence -}}
{{- $all := list (merge (dict "mountPath" "/data" "claimName" ($persistence.claimName | default "data")) (pick $persistence "existingClaim" "size" "storageClass" "subPath")) -}}
{{- if $persistence.dataLog.enabled -}}
{{- $all = append $all (merge (dict "mountPath" "/datalog" "claimName" ($persistence.dataLog.claimName | default "datalog")) $persistence.dataLog) -}}
{{- end -}}
{{- range $all -}}
{{- $_ := set . "kind" (ternary (ternary "template" "existing" (empty .existingClaim)) "none" (dig "enabled" true $persistence)) -}}
{{- $_ := set . "firstClaim" (.existingClaim | default (printf "%s-%s-0" .claimName (include "quorate.fullname" $))) -}}
{{- end -}}
{{- toJson $all -}}
{{- end -}}
