{{- $name := include "quorate.fullname" . }}
{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace $name | dig "metadata" "uid" "" }}
{{- $hook := dict "helm.sh/hook" "pre-upgrade" "helm.sh/hook-weight" "4" "helm.sh/hook-delete-policy" "before-hook-creation" }}
# Records whether the guard against empty volumes is on. A rollback restores the files of a revision from before the cluster had
# served, but it leaves the objects of hooks alone. Kubernetes deletes this one with its owner, so a new installation can start.
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "quorate.metadata" (dict "root" $ "suffix" "-guard" "annotations" $hook) | nindent 2 }}
  ownerReferences:
    - {apiVersion: apps/v1, kind: StatefulSet, name: {{ quote $name }}, uid: {{ quote . }}}
data:
  guard: {{ include "quorate.isGuarded" $ | default "false" | quote }}
{{- end }}
