{{ include "nameserver.priorityQuota" (list . (include "nameserver.labels" (list . ""))) }}
