{{- include "zonecontroller.dashboard" (list . (include "zonecontroller.labels" .)) }}
