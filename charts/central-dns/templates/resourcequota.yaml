{{ include "central.priorityQuota" (list . (include "central.labels" (list . "quota"))) }}
