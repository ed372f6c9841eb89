{{- $pod := include "quorate.jobPodMetadata" . | fromYaml -}}
# The pod stays until the next test, so that `helm test --logs` can read it.
apiVersion: v1
kind: Pod
metadata:
  name: {{ include "quorate.fullname" . }}-test
  namespace: {{ quote .Release.Namespace }}
  labels:
    {{- toYaml $pod.labels | nindent 4 }}
  annotations:
    {{- merge (dict "helm.sh/hook" "test" "helm.sh/hook-output-log-policy" "hook-failed") ($pod.annotations | default dict) | toYaml | nindent 4 }}
spec:
  {{- include "quorate.hookPod" (dict "root" . "step" "test" "configMap" (include "quorate.fullname" .)) | nindent 2 }}
