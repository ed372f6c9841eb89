# Gives each pod the name that its server line uses.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "quorate.fullname" . }}-headless
  namespace: {{ quote .Release.Namespace }}
  labels:
    {{- include "quorate.labels" . | nindent 4 }}
    app.kubernetes.io/component: peers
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
  name: {{ include "quorate.fullname" . }}
  namespace: {{ quote .Release.Namespace }}
  labels:
    {{- include "quorate.labels" . | nindent 4 }}
    app.kubernetes.io/component: clients
  {{- with .Values.service.annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ .Values.service.type }}
  selector:
    {{- include "quorate.selectorLabels" . | nindent 4 }}
  ports:
    {{- include "quorate.clientPorts" . | trim | nindent 4 }}
    {{- if .Values.admin.expose }}
    - {name: admin, port: 8080, targetPort: admin}
    {{- end }}
