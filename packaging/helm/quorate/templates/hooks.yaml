{{- if dig "hooks" "enabled" true (merge dict .Values) }}
{{- $name := include "quorate.fullname" . }}
{{- /* A rollback renders no template, but it runs the hooks of the revision that it returns to. */}}
{{- $changes := "pre-upgrade,pre-rollback" }}
{{- $all := print "pre-install," $changes }}
# The files that the servers are about to get.
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "quorate.metadata" (dict "root" . "suffix" "-next" "annotations" (include "quorate.hookAnnotations" (dict "events" $all "weight" 0) | fromYaml)) | nindent 2 }}
data:
  {{- include "quorate.files" . | nindent 2 }}
---
{{ include "quorate.hookJob" (dict "root" . "suffix" "-install" "events" "pre-install" "weight" 1 "step" "before" "configMap" (print $name "-next") "isInstall" .Release.IsInstall) }}
---
{{ include "quorate.hookJob" (dict "root" . "suffix" "-check" "events" $changes "weight" 1 "step" "before" "configMap" (print $name "-next")) }}
---
# Announces the new size to the running servers. An installation only clears away what an interrupted change has left.
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "quorate.metadata" (dict "root" . "suffix" "-resize" "annotations" (include "quorate.hookAnnotations" (dict "events" $all "weight" 2) | fromYaml)) | nindent 2 }}
data:
  size: {{ include "quorate.size" . | quote }}
---
# Its name resolves while the next job runs. So the servers can tell that an interrupted change is over.
apiVersion: v1
kind: Service
metadata:
  {{- include "quorate.metadata" (dict "root" . "suffix" (print "-resize-" (include "quorate.size" .)) "annotations" (include "quorate.hookAnnotations" (dict "events" $changes "weight" 2) | fromYaml)) | nindent 2 }}
spec:
  clusterIP: None
  selector:
    {{- include "quorate.jobSelectorLabels" . | nindent 4 }}
    quorate/resize: {{ include "quorate.size" . | quote }}
---
{{ include "quorate.hookJob" (dict "root" . "suffix" "-shrink" "events" $changes "weight" 3 "step" "shrink" "podLabels" (dict "quorate/resize" (include "quorate.size" .)) "configMap" (print $name "-next")) }}
---
{{ include "quorate.hookJob" (dict "root" . "suffix" "-wait" "events" "post-install,post-upgrade,post-rollback" "weight" 0 "step" "after" "configMap" $name) }}
{{- end }}
