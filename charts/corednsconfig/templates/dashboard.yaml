{{- include "corednsconfig.dashboard" (list . (include "corednsconfig.labels" .)) }}
