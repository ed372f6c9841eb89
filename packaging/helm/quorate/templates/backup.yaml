{{- if (.Values.backup).enabled }}
{{- $name := include "quorate.fullname" . }}
{{- $upload := .Values.backup.upload | default dict }}
apiVersion: batch/v1
kind: CronJob
metadata:
  {{- /* The name of a CronJob has at most 52 characters. */}}
  {{- set (include "quorate.metadata" (dict "root" .) | fromYaml) "name" (print (trunc 45 $name | trimSuffix "-") "-backup") | toYaml | nindent 2 }}
spec:
  schedule: {{ .Values.backup.schedule | default "0 * * * *" | quote }}
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 3
      # A job that cannot start would otherwise block all later ones.
      activeDeadlineSeconds: 3600
      template:
        metadata:
          {{- include "quorate.jobPodMetadata" . | nindent 10 }}
        spec:
          {{- include "quorate.podBasics" . | nindent 10 }}
          {{- with include "quorate.serviceAccount" . }}
          serviceAccountName: {{ quote . }}
          {{- end }}
          automountServiceAccountToken: false
          restartPolicy: Never
          {{- if and $upload.command $upload.initContainers }}
          initContainers:
            {{- $defaults := pick (include "quorate.containerBasics" . | fromYaml) "securityContext" "resources" }}
            {{- $_ := set $defaults "volumeMounts" (list (dict "name" "tools" "mountPath" "/tools")) }}
            {{- range $upload.initContainers }}
            {{- list (mergeOverwrite (deepCopy $defaults) .) | toYaml | nindent 12 }}
            {{- end }}
          {{- end }}
          containers:
            - name: backup
              {{- include "quorate.containerBasics" . | nindent 14 }}
              command: [/bin/bash, /chart/backup.sh]
              env:
                - {name: NAME, value: {{ quote $name }}}
                - {name: KEEP, value: {{ .Values.backup.keep | default 24 | int | quote }}}
                {{- if $upload.command }}
                {{- /* Kubernetes would expand $(NAME) and $$ in a value. */}}
                - {name: UPLOAD, value: {{ replace "$" "$$" $upload.command | quote }}}
                {{- /* The snapshot and its history must come from one server, which the service does not ensure. */}}
                {{- $ports := list }}
                {{- range until (include "quorate.size" . | int) }}
                {{- $ports = append $ports (printf "%s-%d.%s-headless:8080" $name . $name) }}
                {{- end }}
                - {name: ADMIN, value: {{ join "," $ports | quote }}}
              {{- with $upload.existingSecret }}
              envFrom:
                - secretRef: {name: {{ quote . }}}
              {{- end }}
                {{- end }}
              volumeMounts:
                {{- if $upload.command }}
                - {name: tools, mountPath: /tools}
                {{- end }}
                - {name: backups, mountPath: /backups}
                - {name: chart, mountPath: /chart, readOnly: true}
                - {name: super-user, mountPath: /secrets/super, readOnly: true}
          volumes:
            {{- if $upload.command }}
            - {name: tools, emptyDir: {}}
            {{- end }}
            - name: backups
              persistentVolumeClaim: {claimName: {{ quote .Values.backup.existingClaim }}}
            - name: chart
              configMap: {name: {{ $name }}}
            - name: super-user
              secret:
                secretName: {{ (.Values.superUser).existingSecret | quote }}
                defaultMode: {{ include "quorate.secretMode" . }}
                items: [{key: {{ (.Values.superUser).key | default "password" | quote }}, path: password}]
{{- end }}
