{{- include "ipcontroller.prometheusRule" (list . (include "ipcontroller.labels" .)) }}
