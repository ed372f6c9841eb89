# Gives each pod the name that its server line uses.
apiVersion: v1
kind: Service
metadata:
  {{- include "quorate.metadata" (dict "root" . "suffix" "-headless" "labels" (dict "app.kubernetes.io/component" "peers")) | nindent 2 }}
spec:
  clusterIP: None
  # The servers must find each other before any of them is ready.
  publishNotReadyAddresses: true
  selector:
    {{- include "quorate.selectorLabels" . | nindent 4 }}
  ports:
    {{- include "quorate.clientPorts" . | trim | nindent 4 }}
    - {name: peer, port: 2888, targetPort: peer}
    - {name: metrics, port: 7000, targetPort: metrics}
---
# Routes clients to the ready pods.
apiVersion: v1
kind: Service
metadata:
  {{- include "quorate.metadata" (dict "root" . "labels" (dict "app.kubernetes.io/component" "clients") "annotations" .Values.service.annotations) | nindent 2 }}
spec:
  type: {{ .Values.service.type }}
  selector:
    {{- include "quorate.selectorLabels" . | nindent 4 }}
  ports:
    {{- include "quorate.clientPorts" . | trim | nindent 4 }}
    {{- if .Values.admin.expose }}
    - {name: admin, port: 8080, targetPort: admin}
    {{- end }}
