package grant

import (
	"testing"
	"testing/fstest"
)

func TestCgroupLimit(t *testing.T) {
	for name, row := range map[string]struct {
		files map[string]string
		want  uint64
	}{
		"version 2, in a container": {map[string]string{"proc/self/cgroup": "0::/\n", "sys/fs/cgroup/memory.max": "536870912\n"}, 512 << 20},
		"version 2, lower limit of a parent group": {map[string]string{
			"proc/self/cgroup": "0::/pod/webhook\n", "sys/fs/cgroup/pod/webhook/memory.max": "max\n", "sys/fs/cgroup/pod/memory.max": "1000\n",
		}, 1000},
		"version 1, in a container": {map[string]string{
			"proc/self/cgroup":                           "5:cpu,cpuacct:/kubepods/x\n4:memory:/kubepods/x\n0::/\n",
			"sys/fs/cgroup/memory/memory.limit_in_bytes": "536870912\n",
		}, 512 << 20},
		"version 1, its own group": {map[string]string{
			"proc/self/cgroup": "4:memory:/x\n", "sys/fs/cgroup/memory/x/memory.limit_in_bytes": "1000\n",
			"sys/fs/cgroup/memory/memory.limit_in_bytes": "9223372036854771712\n",
		}, 1000},
		"no limit":  {map[string]string{"proc/self/cgroup": "0::/\n", "sys/fs/cgroup/memory.max": "max\n"}, 0},
		"no groups": {nil, 0},
		"nonsense":  {map[string]string{"proc/self/cgroup": "x\n0::/../..\n", "sys/fs/cgroup/memory.max": "much\n"}, 0},
	} {
		files := fstest.MapFS{}
		for file, content := range row.files {
			files[file] = &fstest.MapFile{Data: []byte(content)}
		}
		if got, _ := lowestLimit(files); got != row.want {
			t.Errorf("%s: %d, want %d", name, got, row.want)
		}
	}
}

func TestUsageOmitsFilesThatTheKernelCanDrop(t *testing.T) {
	for _, stat := range []string{"anon 700\nfile 5000\nshmem 30\n", "cache 5000\nrss 1\nshmem 2\ntotal_rss 700\ntotal_shmem 30\n"} {
		if got := usage(fstest.MapFS{"group/memory.stat": {Data: []byte(stat)}}, "group"); got != 730 {
			t.Errorf("%q: got %d, want 730", stat, got)
		}
	}
}
