package stack

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
)

// KnotConfig describes a Knot DNS server.
type KnotConfig struct {
	Name  string   // of the process, "knot" when empty
	Zones []string // primary and empty at first; the key may transfer and update them
	More  string   // further sections of the configuration
}

// Knot is a running Knot DNS server on which zones can be added and deleted through the control socket.
type Knot struct {
	*Server
	Socket string // path of the control socket
}

// Knot starts the server and waits until it serves its zones. Without zones, it waits for the control socket. The configuration is stored
// in a database, because added zones would not survive a restart otherwise.
func (s *Stack) Knot(ctx context.Context, cfg KnotConfig) (*Knot, error) {
	name := cmp.Or(cfg.Name, "knot")
	server, err := s.server(name, "")
	if err != nil {
		return nil, err
	}
	k := &Knot{Server: server, Socket: filepath.Join(server.Dir, "knot.sock")}
	host, port, err := net.SplitHostPort(k.Addr)
	if err != nil {
		return nil, err
	}

	conf := fmt.Sprintf(`server:
  rundir: %[1]q
  listen: %[2]s@%[3]s
log:
  - target: stdout
    any: info
database:
  storage: %[1]q
  journal-db-max-size: 1G
  kasp-db-max-size: 20M
  timer-db-max-size: 20M
  catalog-db-max-size: 20M
key:
  - id: %[4]s
    algorithm: %[5]s
    secret: %[6]s
template:
  - id: default
    storage: %[1]q
`, k.Dir, host, port, k.Key.Name, k.Key.Algorithm, k.Key.Secret) + cfg.More + knotZoneSections(cfg.Zones, k.Key)

	confFile := filepath.Join(k.Dir, "knot.conf")
	database := filepath.Join(k.Dir, "confdb")
	if err := errors.Join(writeEmptyZones(k.Dir, cfg.Zones), os.WriteFile(confFile, []byte(conf), 0o600)); err != nil {
		return nil, err
	}
	knotc, err := System("knotc", "knot")
	if err != nil {
		return nil, err
	}
	if out, err := exec.CommandContext(ctx, knotc, "-C", database, "conf-import", confFile).CombinedOutput(); err != nil {
		return nil, fmt.Errorf("knotc conf-import: %w: %s", err, out)
	}

	knotd, err := System("knotd", "knot")
	if err != nil {
		return nil, err
	}
	ready := connects("unix", k.Socket)
	if len(cfg.Zones) > 0 {
		ready = servesAll(k.Addr, cfg.Zones)
	}
	k.start = func(ctx context.Context) (*Part, error) {
		// If another process has reused the PID after a crash, Knot assumes that it is already running.
		_ = os.Remove(filepath.Join(k.Dir, "knot.pid"))
		return s.Start(ctx, name, ready, exec.Command(knotd, "-C", database))
	}
	return k, k.Restart(ctx)
}

// knotZoneSections declares the zones, and allows the key to transfer and update them.
func knotZoneSections(zones []string, key TSIGKey) string {
	if len(zones) == 0 {
		return ""
	}
	conf := fmt.Sprintf(`acl:
  - id: webhook
    key: %s
    action: [transfer, update]
zone:
`, key.Name)
	for _, zone := range zones {
		conf += fmt.Sprintf("  - domain: %s\n    file: %s.db\n    acl: webhook\n", zone, zone)
	}
	return conf
}

// KnotFollower starts a Knot DNS server that transfers a catalog zone and its member zones from
// the server at primary.
func (s *Stack) KnotFollower(ctx context.Context, catalog, primary string) (*Knot, error) {
	host, port, err := net.SplitHostPort(primary)
	if err != nil {
		return nil, err
	}
	const name = "knot-follower"
	return s.Knot(ctx, KnotConfig{Name: name, More: fmt.Sprintf(`remote:
  - id: primary
    address: %[2]s@%[3]s
    key: %[4]s
acl:
  - id: notifier
    address: %[2]s
    action: notify
template:
  - id: member
    storage: %[1]q
    master: primary
    acl: notifier
zone:
  - domain: %[5]s
    master: primary
    acl: notifier
    catalog-role: interpret
    catalog-template: member
`, filepath.Join(s.Dir, name), host, port, defaultKey().Name, catalog)})
}
