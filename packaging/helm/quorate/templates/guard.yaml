{{- if and (dig "hooks" "enabled" true (merge dict .Values)) (eq (include "quorate.guardWish" .) "auto") }}
{{- $name := include "quorate.fullname" . }}
{{- $served := lookup "v1" "ConfigMap" .Release.Namespace (print $name "-served") | dig "data" "installation" "0" | int }}
{{- $number := lookup "v1" "ConfigMap" .Release.Namespace (print $name "-first-start") | dig "data" "installation" "1" | int }}
{{- if .Release.IsInstall }}
{{- /* A release that finds the claims of one that has served continues it. Any other is a new installation. */}}
{{- $claim := (include "quorate.stores" . | fromJsonArray | first).firstClaim }}
{{- $continues := and (eq $served $number) (lookup "v1" "PersistentVolumeClaim" .Release.Namespace $claim) }}
{{- $number = ternary (add1 $served) $served (empty $continues) }}
{{- end }}
{{- $kept := dict "helm.sh/hook-delete-policy" "before-hook-creation" }}
# Empty volumes may start a cluster while this ConfigMap has another number than the next one. Both are hooks, so that a
# rollback leaves them alone. Where the chart cannot read the cluster, as under Argo CD, the number is always 1.
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "quorate.metadata" (dict "root" . "suffix" "-first-start" "annotations" (merge (dict "helm.sh/hook" "pre-install" "helm.sh/hook-weight" "4") $kept)) | nindent 2 }}
data:
  installation: {{ quote $number }}
---
# This follows the job that waits until all servers serve.
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "quorate.metadata" (dict "root" . "suffix" "-served" "annotations" (merge (dict "helm.sh/hook" "post-install,post-upgrade" "helm.sh/hook-weight" "4") $kept)) | nindent 2 }}
data:
  installation: {{ quote $number }}
{{- end }}
