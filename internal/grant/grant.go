// Package grant reads the memory limit of a process, and how much of it is in use.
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
	limit, _ := Container()
	return limit
}

// Container returns the memory limit of this process's control groups, and a function that returns how much of it all processes use for
// memory that the kernel cannot drop. The limit is 0 if there is none.
func Container() (limit uint64, used func() uint64) {
	root := os.DirFS("/")
	limit, group := lowestLimit(root)
	return limit, func() uint64 { return usage(root, group) }
}

// lowestLimit returns the memory limit of this process's control groups in bytes, and the directory of the group that has it. The limit is
// 0 if there is none. Only Linux has control groups.
func lowestLimit(root fs.FS) (lowest uint64, group string) {
	groups, err := fs.ReadFile(root, "proc/self/cgroup")
	if err != nil {
		return 0, ""
	}

	for line := range strings.Lines(string(groups)) {
		for _, file := range limitFiles(line) {
			limit, isLimited := readLimit(root, file)
			isLowest := lowest == 0 || limit < lowest
			if isLimited && isLowest {
				lowest, group = limit, path.Dir(file)
			}
		}
	}
	return lowest, group
}

// usage returns the anonymous and shared memory of a control group and of those below it, in bytes.
func usage(root fs.FS, group string) uint64 {
	text, _ := fs.ReadFile(root, path.Join(group, "memory.stat")) // without the file, nothing is known to be used
	stat := map[string]uint64{}
	for line := range strings.Lines(string(text)) {
		key, value, _ := strings.Cut(strings.TrimSpace(line), " ")
		stat[key], _ = strconv.ParseUint(value, 10, 64)
	}
	return max(stat["anon"]+stat["shmem"], stat["total_rss"]+stat["total_shmem"]) // of version 2 and version 1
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
