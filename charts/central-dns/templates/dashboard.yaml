{{- include "central.dashboard" (list . (include "central.labels" (list . "coredns"))) }}
