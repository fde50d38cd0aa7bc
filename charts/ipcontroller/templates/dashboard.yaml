{{- include "ipcontroller.dashboard" (list . (include "ipcontroller.labels" .)) }}
