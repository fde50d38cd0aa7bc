{{- $writes := and (has "Local" .Values.sources) (eq (default "Apply" .Values.local.mode) "Apply") }}
{{- $createsPods := or (ne .Values.local.loadGate "Off") .Values.local.installRights }}
{{- /* The value is missing after an upgrade with --reuse-values. */}}
{{- if and .Values.rbac.create $writes $createsPods (ne (toString .Values.local.admissionPolicy) "false") }}
{{- $name := printf "%s.%s" (include "corednsconfig.fullname" .) .Release.Namespace }}
{{- $user := printf "system:serviceaccount:%s:%s" .Release.Namespace (include "corednsconfig.serviceAccountName" .) }}
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $name | quote }}
  labels:
    {{- include "corednsconfig.labels" . | nindent 4 }}
spec:
  matchConditions:
    - name: corednsconfig
      expression: request.userInfo.username == {{ $user | quote }}
  {{- .Files.Get "files/admission.yaml" | fromYaml | toYaml | nindent 2 }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ $name | quote }}
  labels:
    {{- include "corednsconfig.labels" . | nindent 4 }}
spec:
  policyName: {{ $name | quote }}
  validationActions: [Deny]
{{- end }}
