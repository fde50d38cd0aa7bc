{{- include "corednsconfig.prometheusRule" (list . (include "corednsconfig.labels" .)) }}
