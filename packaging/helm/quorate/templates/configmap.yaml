apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "quorate.metadata" (dict "root" .) | nindent 2 }}
data:
  {{- include "quorate.files" . | nindent 2 }}
