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

	for line := range strings.Lines(string(groups)) {
		for _, file := range limitFiles(line) {
			limit, isLimited := readLimit(root, file)
			isLowest := lowest == 0 || limit < lowest
			if isLimited && isLowest {
				lowest = limit
			}
		}
	}
	return lowest
}

// limitFiles returns the files that can have a memory limit for a line of /proc/self/cgroup.
func limitFiles(line string) []string {
	parts := strings.SplitN(strings.TrimSpace(line), ":", 3)
	if len(parts) < 3 {
		return nil
	}
	controllers, group := parts[1], parts[2]
	switch {
	case controllers == "": // version 2: "0::/path"
		return inGroupAndParents("sys/fs/cgroup", group, "memory.max")
	case slices.Contains(strings.Split(controllers, ","), "memory"): // version 1: "4:memory:/path"
		return inGroupAndParents("sys/fs/cgroup/memory", group, "memory.limit_in_bytes")
	}
	return nil
}

// inGroupAndParents returns the paths of a file in a group and in all its parents, whose limits apply, too. In a container, only the last
// path may exist, because the container's own group is mounted as the root.
func inGroupAndParents(mount, ownGroup, file string) (paths []string) {
	for group := path.Join("/", ownGroup); group != "/"; group = path.Dir(group) {
		paths = append(paths, path.Join(mount, group, file))
	}
	return append(paths, path.Join(mount, file))
}

// readLimit returns the limit in a file. For "no limit", version 2 has the word "max", and version 1 a very high number.
func readLimit(root fs.FS, file string) (limit uint64, isLimited bool) {
	text, _ := fs.ReadFile(root, file) // without the file, there is no limit
	limit, err := strconv.ParseUint(strings.TrimSpace(string(text)), 10, 64)
	return limit, err == nil && limit < 1<<60
}
