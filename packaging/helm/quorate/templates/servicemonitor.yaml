{{- if .Values.serviceMonitor.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ include "quorate.fullname" . }}
  namespace: {{ quote .Release.Namespace }}
  labels:
    {{- merge (include "quorate.labels" . | fromYaml) .Values.serviceMonitor.labels | toYaml | nindent 4 }}
spec:
  selector:
    matchLabels:
      {{- include "quorate.selectorLabels" . | nindent 6 }}
      app.kubernetes.io/component: peers
  endpoints:
    - port: metrics
      path: /metrics
      interval: {{ .Values.serviceMonitor.interval }}
      relabelings:
        # The alert rules expect one job for each cluster, with a name that starts with "quorate".
        - action: replace
          targetLabel: job
          replacement: quorate/{{ .Release.Namespace }}/{{ include "quorate.fullname" . }}
{{- end }}
