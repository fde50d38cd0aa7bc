{{ include "corednsconfig.priorityQuota" (list . (include "corednsconfig.labels" .)) }}
