{{- include "zonecontroller.prometheusRule" (list . (include "zonecontroller.labels" .)) }}
