package stack

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/miekg/dns"
)

// CoreDNSConfig describes a CoreDNS that answers from etcd, or from zone files.
type CoreDNSConfig struct {
	Name     string   // of the process, "coredns" when empty
	Tool     string   // name of the binary in .tools, "coredns" when empty
	Zones    []string // zones for which it is authoritative
	Etcd     *Etcd    // where the records are
	Files    string   // instead of Etcd: a directory of zone files, which are reloaded every second
	Prefix   string   // path of the records in etcd, "/skydns" when empty
	User     string   // of etcd, with Password; empty without authentication
	Password string
	Options  []string // further lines in the server block, "cache 30" for example; by default there is no cache
}

// CoreDNS is a running CoreDNS.
type CoreDNS struct {
	*Part
	Addr     string // host:port, both UDP and TCP
	Corefile string // path of its configuration
}

// CoreDNS starts CoreDNS and waits until it answers for its first zone.
func (s *Stack) CoreDNS(ctx context.Context, cfg CoreDNSConfig) (*CoreDNS, error) {
	noSource := cfg.Etcd == nil && cfg.Files == ""
	bothSources := cfg.Etcd != nil && cfg.Files != ""
	if len(cfg.Zones) == 0 || noSource || bothSources {
		return nil, errors.New("coredns: want at least one zone, and an etcd or files")
	}

	cfg.Name = cmp.Or(cfg.Name, "coredns")
	port, err := FreePort()
	if err != nil {
		return nil, err
	}
	c := &CoreDNS{
		Addr:     fmt.Sprintf("127.0.0.1:%d", port),
		Corefile: filepath.Join(s.Dir, cfg.Name+".Corefile"),
	}
	ready := func(ctx context.Context) error {
		_, err := exchange(ctx, c.Addr, dns.Fqdn(cfg.Zones[0]), "SOA", queryTimeout)
		return err
	}
	c.Part, err = s.RunCoreDNS(ctx, cfg.Tool, cfg.Name, cfg.corefile(port), ready)
	return c, err
}

// RunCoreDNS starts a CoreDNS on a configuration, which is kept as <name>.Corefile, and waits until it is ready.
// An empty tool is "coredns".
func (s *Stack) RunCoreDNS(ctx context.Context, tool, name, text string, ready func(context.Context) error, env ...string) (*Part, error) {
	program, err := Tool(cmp.Or(tool, "coredns"))
	if err != nil {
		return nil, err
	}
	path := filepath.Join(s.Dir, name+".Corefile")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		return nil, err
	}
	cmd := exec.Command(program, "-conf", path)
	cmd.Env = append(os.Environ(), env...)
	return s.Start(ctx, name, ready, cmd)
}

// corefile returns a server block that serves all zones on one port.
func (cfg CoreDNSConfig) corefile(port int) string {
	var names []string
	for _, zone := range cfg.Zones {
		names = append(names, fmt.Sprintf("%s:%d", zone, port))
	}
	lines := []string{"bind 127.0.0.1", "errors"}
	lines = append(lines, cfg.Options...)
	if cfg.Etcd != nil {
		lines = append(lines, cfg.etcd()...)
	} else {
		lines = append(lines, "auto {", "    directory "+cfg.Files, "    reload 1s", "}")
	}
	return strings.Join(names, " ") + " {\n    " + strings.Join(lines, "\n    ") + "\n}\n"
}

func (cfg CoreDNSConfig) etcd() []string {
	lines := []string{"etcd {", "    path " + cmp.Or(cfg.Prefix, "/skydns"), "    endpoint " + cfg.Etcd.Endpoint}
	if cfg.Etcd.CAFile != "" {
		lines = append(lines, fmt.Sprintf("    tls %s %s %s", cfg.Etcd.CertFile, cfg.Etcd.KeyFile, cfg.Etcd.CAFile))
	}
	if cfg.User != "" {
		lines = append(lines, fmt.Sprintf("    credentials %s %s", cfg.User, cfg.Password))
	}
	return append(lines, "}")
}
