{{- if and .Values.clusterSecret.enabled (not .Values.clusterSecret.existingSecret) }}
{{- $name := printf "%s-cluster-secret" (include "quorate.fullname" .) }}
{{- $present := lookup "v1" "Secret" .Release.Namespace $name | dig "data" "cluster-secret" "" }}
apiVersion: v1
kind: Secret
metadata:
  {{- include "quorate.metadata" (dict "root" . "suffix" "-cluster-secret") | nindent 2 }}
type: Opaque
data:
  cluster-secret: {{ $present | default (randAlphaNum 44 | b64enc) | quote }}
{{- end }}
