{{- if (.Values.backup).enabled }}
{{- $name := include "quorate.fullname" . }}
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
          containers:
            - name: backup
              {{- include "quorate.containerBasics" . | nindent 14 }}
              command: [/bin/bash, /chart/backup.sh]
              env:
                - {name: NAME, value: {{ quote $name }}}
                - {name: KEEP, value: {{ .Values.backup.keep | default 24 | int | quote }}}
              volumeMounts:
                - {name: backups, mountPath: /backups}
                - {name: chart, mountPath: /chart, readOnly: true}
                - {name: super-user, mountPath: /secrets/super, readOnly: true}
          volumes:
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
