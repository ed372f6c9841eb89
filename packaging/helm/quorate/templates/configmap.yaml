apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "quorate.fullname" . }}
  namespace: {{ quote .Release.Namespace }}
  labels:
    {{- include "quorate.labels" . | nindent 4 }}
data:
  zoo.cfg: |
    {{- include "quorate.zooCfg" . | nindent 4 }}
  start.sh: |
    {{- .Files.Get "files/start.sh" | trim | nindent 4 }}
