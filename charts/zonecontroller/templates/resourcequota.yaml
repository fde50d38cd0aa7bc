{{ include "zonecontroller.priorityQuota" (list . (include "zonecontroller.labels" .)) }}
