{{- include "central.prometheusRule" (list . (include "central.labels" (list . "coredns"))) }}
