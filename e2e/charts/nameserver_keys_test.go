package charts_test

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
)

func TestANameServerThatHasLostItsKeysIsNotReady(t *testing.T) {
	r := render(t, chartDir(t, "nameserver"), "testdata/nameserver/least.yaml")
	const key, zone = "Kexample.org.+013+12345.key", "spokedns.example.org.0123456789.abcdef0123.db"
	const serves = "serial: 7"
	for name, c := range map[string]struct {
		fromFormerPod, files []string
		probesBefore         int    // before the files appear
		otherServer          string // the output of rndc for the zone
		want                 bool
	}{
		"a new volume":                        {want: true},
		"a signed zone":                       {files: []string{key, zone}, otherServer: serves, want: true},
		"rejected keys":                       {files: []string{key}, probesBefore: 3, otherServer: serves},
		"rejected keys in a former pod":       {fromFormerPod: []string{"probe.new", key}, otherServer: serves},
		"rejected keys, and no other server":  {files: []string{key}, probesBefore: 3, otherServer: "connection refused", want: true},
		"a zone that is deleted at once":      {files: []string{key}, probesBefore: 3, otherServer: "no matching zone", want: true},
		"a zone that leaves an old volume":    {files: []string{key}, probesBefore: 16, otherServer: serves, want: true},
		"such keys from before the first run": {fromFormerPod: []string{key}, otherServer: serves, want: true},
	} {
		volume, run := t.TempDir(), t.TempDir()
		script := strings.NewReplacer("/var/cache/bind", volume, "/run/named", run, "rndc -c", "false",
			"rndc -k", "echo "+c.otherServer, "sleep 2", "wait").Replace(all[corev1.ConfigMap](r, "ConfigMap")[0].Data["signed"])
		isReady := func() bool { return exec.CommandContext(t.Context(), "sh", "-c", script).Run() == nil }
		write := func(files []string, at time.Time) {
			for _, file := range files {
				path := filepath.Join(volume, file)
				if err := errors.Join(os.WriteFile(path, nil, 0o600), os.Chtimes(path, at, at)); err != nil {
					t.Fatal(err)
				}
			}
		}

		write(c.fromFormerPod, time.Now().Add(-time.Hour))
		for range c.probesBefore {
			isReady()
		}
		write(c.files, time.Now().Add(time.Second))
		for i := range 20 {
			if got := isReady(); got != c.want {
				t.Fatalf("%s: probe %d has the result %t", name, i, got)
			}
		}
	}
}
