package etcdmember

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
)

// member is what etcd's flags say about the member that is started.
type member struct {
	peerURL         string
	names           map[string]string // of all members, by peer URL
	dataDir, walDir string

	caFile, certFile, keyFile string // for connections to peers
}

// parseMember reads etcd's flags.
func parseMember(args []string) (member, error) {
	flags := map[string]string{}
	for _, arg := range args {
		name, value, _ := strings.Cut(arg, "=")
		flags[name] = value
	}

	var errs []error
	required := func(name string) string {
		if flags[name] == "" {
			errs = append(errs, fmt.Errorf("etcd's flag %s is missing: must be given as %[1]s=VALUE", name))
		}
		return flags[name]
	}

	m := member{
		peerURL:  required("--initial-advertise-peer-urls"),
		names:    map[string]string{},
		dataDir:  filepath.Join(required("--data-dir"), "member"),
		caFile:   required("--peer-trusted-ca-file"),
		certFile: required("--peer-cert-file"),
		keyFile:  required("--peer-key-file"),
	}
	m.walDir = cmp.Or(flags["--wal-dir"], filepath.Join(m.dataDir, "wal"))
	for entry := range strings.SplitSeq(required("--initial-cluster"), ",") {
		name, url, _ := strings.Cut(entry, "=")
		m.names[url] = name
	}
	if len(errs) == 0 && m.names[m.peerURL] == "" {
		return m, fmt.Errorf("etcd's flag --initial-advertise-peer-urls is %q: must be one URL of --initial-cluster", m.peerURL)
	}
	return m, errors.Join(errs...)
}

// logFile returns a file of the member's write-ahead log, or "". With one, etcd ignores the flags about the initial cluster.
func (m member) logFile() (string, error) {
	files, err := os.ReadDir(m.walDir)
	if errors.Is(err, fs.ErrNotExist) {
		return "", nil
	}
	for _, file := range files {
		if filepath.Ext(file.Name()) == ".wal" {
			return filepath.Join(m.walDir, file.Name()), nil
		}
	}
	return "", err
}
