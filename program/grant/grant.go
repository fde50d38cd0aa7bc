// Package grant reads the memory limit of a process.
package grant

import (
	"io/fs"
	"os"
	"path"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
)

// Memory returns the memory limit of this process in bytes, from GOMEMLIMIT or its control groups, or 0 if there is none.
func Memory() uint64 {
	if os.Getenv("GOMEMLIMIT") != "" {
		return uint64(debug.SetMemoryLimit(-1)) // a negative argument only reads the limit
	}
	return cgroupLimit(os.DirFS("/"))
}

// cgroupLimit returns the memory limit of this process's control groups in bytes, or 0 if there is none. Only Linux has control groups.
func cgroupLimit(root fs.FS) (lowest uint64) {
	groups, err := fs.ReadFile(root, "proc/self/cgroup")
	if err != nil {
		return 0
	}

	for line := range strings.Lines(string(groups)) { // "4:memory:/path" in version 1, "0::/path" in version 2
		parts := strings.SplitN(strings.TrimSpace(line), ":", 3)
		if len(parts) < 3 {
			continue
		}
		controllers, ownGroup := parts[1], parts[2]
		dir, file := "sys/fs/cgroup", "memory.max"
		if controllers != "" {
			dir, file = "sys/fs/cgroup/memory", "memory.limit_in_bytes"
			if !slices.Contains(strings.Split(controllers, ","), "memory") {
				continue
			}
		}

		// The limits of parent groups apply, too. They are not visible in a container, whose own group may be the root.
		for group := path.Join("/", ownGroup); ; group = path.Dir(group) {
			text, _ := fs.ReadFile(root, path.Join(dir, group, file)) // without the file, there is no limit
			limit, err := strconv.ParseUint(strings.TrimSpace(string(text)), 10, 64)
			isLimited := err == nil && limit < 1<<60 // version 1 has a very high number for "no limit"
			isLowest := lowest == 0 || limit < lowest
			if isLimited && isLowest {
				lowest = limit
			}
			if group == "/" {
				break
			}
		}
	}
	return lowest
}
