package stack

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
)

// BINDConfig describes a BIND server on which zones can be added and deleted through the control channel.
type BINDConfig struct {
	Name       string      // of the process, "bind" when empty
	Host       string      // listen address, 127.0.0.1 when empty
	Zones      []string    // the zones that Statements declares
	Keys       []TSIGKey   // for updates and transfers; one hmac-sha256 key when empty
	ControlKey TSIGKey     // of the control channel; the first of Keys when empty
	Options    string      // additional statements for the options block; they override the defaults
	Statements string      // additional top-level statements, such as zones
	Views      []string    // names of views, each of which contains Statements
	Version    BINDVersion // the system's when empty
	Env        []string    // added to the defaults

	hasDefaultLimits bool // otherwise it has those of the chart nameserver
}

// BIND is a running BIND server that can be killed and started again on the same data.
type BIND struct {
	*Server
	Control    string // host:port of the control channel
	ControlKey TSIGKey
}

// BIND starts the server and waits until it serves its zones. Without zones, it waits for the control channel.
func (s *Stack) BIND(ctx context.Context, cfg BINDConfig) (*BIND, error) {
	name := cmp.Or(cfg.Name, "bind")
	server, err := s.server(name, cfg.Host)
	if err != nil {
		return nil, err
	}
	if len(cfg.Keys) > 0 {
		server.Key = cfg.Keys[0]
	}
	control, err := FreePort()
	if err != nil {
		return nil, err
	}
	b := &BIND{Server: server, Control: fmt.Sprintf("127.0.0.1:%d", control), ControlKey: cmp.Or(cfg.ControlKey, server.Key)}
	if err := b.Configure(cfg); err != nil {
		return nil, err
	}

	program, err := cfg.Version.Program("named")
	if err != nil {
		return nil, err
	}
	ready := connects("tcp", b.Control)
	if len(cfg.Zones) > 0 {
		ready = servesAll(b.Addr, cfg.Zones)
	}
	b.start = func(ctx context.Context) (*Part, error) {
		// Run in the foreground, with two worker threads.
		cmd := exec.Command(program, "-g", "-n", "2", "-c", filepath.Join(b.Dir, "named.conf"))
		cmd.Env = append(os.Environ(), cfg.Env...)
		return s.Start(ctx, name, ready, cmd)
	}
	return b, b.Restart(ctx)
}

// Configure rewrites the configuration, for the next start or `rndc reconfig`. Addresses and keys do not change.
func (b *BIND) Configure(cfg BINDConfig) error {
	if !cfg.hasDefaultLimits {
		cfg.Options += " serial-query-rate 1000; transfers-in 100; transfers-per-ns 100;"
	}
	conf := keyStatements(slices.Concat([]TSIGKey{b.Key}, cfg.Keys, []TSIGKey{b.ControlKey})) +
		b.optionsAndControls(withDefaultOptions(cfg.Options)) +
		inViews(cfg.Views, cfg.Statements)
	return os.WriteFile(filepath.Join(b.Dir, "named.conf"), []byte(conf), 0o600)
}

// keyStatements declares the keys. Of several keys with one name, it declares the first.
func keyStatements(keys []TSIGKey) string {
	var conf strings.Builder
	seen := map[string]bool{}
	for _, k := range keys {
		if !seen[k.Name] {
			fmt.Fprintf(&conf, "key %q { algorithm %s; secret %q; };\n", k.Name, k.Algorithm, k.Secret)
		}
		seen[k.Name] = true
	}
	return conf.String()
}

// withDefaultOptions adds the defaults for the options that are not set yet.
func withDefaultOptions(options string) string {
	for _, fallback := range []string{"allow-new-zones yes;", "empty-zones-enable no;", "recursion no;"} {
		if optionName, _, _ := strings.Cut(fallback, " "); !strings.Contains(options, optionName) {
			options += " " + fallback
		}
	}
	return options
}

// optionsAndControls returns these two blocks.
func (b *BIND) optionsAndControls(moreOptions string) string {
	host, port, _ := net.SplitHostPort(b.Addr)
	_, controlPort, _ := net.SplitHostPort(b.Control)
	return fmt.Sprintf(`options {
	directory %q; pid-file none; session-keyfile none;
	listen-on port %s { %s; }; listen-on-v6 { none; };
	dnssec-validation no; notify no;
	%s
};
controls { inet 127.0.0.1 port %s allow { 127.0.0.1; } keys { %q; }; };
`, b.Dir, port, host, moreOptions, controlPort, b.ControlKey.Name)
}

// inViews repeats the statements in each view. Without views, it returns them unchanged.
func inViews(views []string, statements string) string {
	if len(views) == 0 {
		return statements
	}
	var conf strings.Builder
	for i, v := range views {
		// The last view matches all clients. The views before it match one source address each: 127.0.0.2, 127.0.0.3, and so on.
		match := "any;"
		if i < len(views)-1 {
			match = fmt.Sprintf("127.0.0.%d;", i+2)
		}
		fmt.Fprintf(&conf, "view %q { match-clients { %s }; %s };\n", v, match, statements)
	}
	return conf.String()
}

// Files are the names of the zone files and journals that begin with a prefix.
func (b *BIND) Files(prefix string) ([]string, error) {
	paths, err := filepath.Glob(filepath.Join(b.Dir, prefix+"*"))
	for i, p := range paths {
		paths[i] = filepath.Base(p)
	}
	return paths, err
}

// Erase deletes the server's files that match the patterns, and returns their number. The default is the files of all added zones.
func (b *BIND) Erase(patterns ...string) (erased int, err error) {
	if len(patterns) == 0 {
		patterns = []string{"spokedns.*", "*.nzf", "*.nzd*", "*.jnl"}
	}
	for _, pattern := range patterns {
		paths, _ := filepath.Glob(filepath.Join(b.Dir, pattern))
		for _, path := range paths {
			if err := os.Remove(path); err != nil {
				return erased, err
			}
			erased++
		}
	}
	return erased, nil
}
