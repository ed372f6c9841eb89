{{- if (.Values.networkPolicy).enabled }}
{{- $policy := .Values.networkPolicy }}
{{- $servers := dict "podSelector" (dict "matchLabels" (include "quorate.selectorLabels" . | fromYaml)) }}
{{- $jobs := dict "podSelector" (dict "matchLabels" (include "quorate.jobSelectorLabels" . | fromYaml)) }}
{{- $clients := dict "podSelector" (dict "matchLabels" (dict (print (include "quorate.fullname" .) "-client") "true")) }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "quorate.metadata" (dict "root" .) | nindent 2 }}
spec:
  {{- toYaml $servers | nindent 2 }}
  policyTypes: [Ingress]
  ingress:
    - ports: [{port: 2888}]
      from:
        {{- list $servers | toYaml | nindent 8 }}
    # Both client ports, because pods of either kind run while TLS is turned on.
    - ports: [{port: 2181}, {port: 2281}]
      {{- if not (dig "allowExternal" true $policy) }}
      from:
        {{- concat (list $clients $servers $jobs) ($policy.clientsFrom | default list) | toYaml | nindent 8 }}
      {{- end }}
    - ports: [{port: 7000}]
      {{- with $policy.metricsFrom }}
      from:
        {{- prepend . $jobs | toYaml | nindent 8 }}
      {{- end }}
    {{- if .Values.admin.expose }}
    - ports: [{port: 8080}]
      from:
        {{- prepend ($policy.adminFrom | default list) $jobs | toYaml | nindent 8 }}
    {{- end }}
    {{- with $policy.extraIngress }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
{{- end }}
