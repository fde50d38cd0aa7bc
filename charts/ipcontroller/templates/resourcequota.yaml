{{ include "ipcontroller.priorityQuota" (list . (include "ipcontroller.labels" .)) }}
