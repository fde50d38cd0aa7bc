package stack

import (
	"context"
	_ "embed"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// Samba is a running Active Directory domain controller, on the standard ports in its own network namespace. Both BIND (with Samba's DLZ
// module) and Samba's internal DNS server serve its zones.
type Samba struct {
	Addr     string // host:port of BIND
	Internal string // host:port of Samba's own DNS server
	KDC      string // address
	Realm    string
	Server   string // name of the domain controller
	User     string // a user that may write the zones
	Other    string // an ordinary domain user, which may create records
	Password string // of both
	Conf     string // path of a krb5.conf for its clients
}

//go:embed samba_domain.py
var sambaDomain string

// Samba provisions a domain with empty zones and waits until both servers serve them. It needs root and ten seconds of CPU time, and writes
// only to the stack's directory.
func (s *Stack) Samba(ctx context.Context, zones []string) (*Samba, error) {
	dir := filepath.Join(s.Dir, "samba")
	if err := os.MkdirAll(filepath.Join(dir, "named"), 0o700); err != nil {
		return nil, err
	}
	space, err := s.namespace(ctx, "samba-network")
	if err != nil {
		return nil, err
	}
	link, err := space.connect("lan")
	if err != nil {
		return nil, err
	}

	d := &Samba{
		Addr: net.JoinHostPort(link.inside, "53"), Internal: net.JoinHostPort(link.inside, "5353"), KDC: link.inside,
		Realm: "AD.EXAMPLE.ORG", Server: "dc.ad.example.org", User: "svc-dns", Other: "alice", Password: "Correct-Horse-1",
		Conf: filepath.Join(dir, "krb5.conf"),
	}
	module, err := sambaModule(ctx)
	if err != nil {
		return nil, err
	}
	configs := map[string]string{
		"smb.conf":   d.smbConf(dir),
		"named.conf": d.namedConf(dir, module),
		"krb5.conf":  krb5Conf(d.Realm, d.KDC),
	}
	if err := writeFiles(dir, configs); err != nil {
		return nil, err
	}

	env := append(os.Environ(), "SMB_CONF_PATH="+filepath.Join(dir, "smb.conf"), "KRB5_CONFIG="+d.Conf, "KRB5RCACHEDIR="+dir)
	inside := func(path string, args ...string) *exec.Cmd {
		cmd := exec.Command(path, args...)
		cmd.Env = env
		return space.Command(cmd)
	}
	// Debian's modules are for Debian's Python, which need not be the first one in PATH.
	args := append([]string{"-c", sambaDomain, filepath.Join(dir, "smb.conf"), d.KDC, d.Password, d.User, d.Other}, zones...)
	if out, err := inside("/usr/bin/python3", args...).CombinedOutput(); err != nil {
		return nil, fmt.Errorf("make a domain of Samba: %w: %s", err, out)
	}

	samba, err := System("samba", "samba")
	if err != nil {
		return nil, err
	}
	named, err := System("named", "bind9")
	if err != nil {
		return nil, err
	}
	controller := inside(samba, "--foreground", "--no-process-group", "--model=single", "--debug-stdout", "--log-basename="+dir)
	if _, err = s.Start(ctx, "samba", servesAll(d.Internal, zones), controller); err != nil {
		return nil, err
	}
	bind := inside(named, "-f", "-n", "2", "-c", filepath.Join(dir, "named.conf"))
	_, err = s.Start(ctx, "samba-named", servesAll(d.Addr, zones), bind)
	return d, err
}

// sambaModule is the path of Samba's module for the system's BIND.
func sambaModule(ctx context.Context) (string, error) {
	versions, err := BINDVersions(ctx)
	if err != nil {
		return "", err
	}
	systemVersion := versions[0].Name
	found, err := filepath.Glob("/usr/lib/*/samba/bind9/dlz_bind9_" + strings.TrimPrefix(systemVersion, "9.") + ".so")
	if err == nil && len(found) == 0 {
		err = errors.New("Samba has no module for BIND " + systemVersion +
			": run `make packages`, or install the Debian package samba-dsdb-modules")
	}
	if err != nil {
		return "", err
	}
	return found[0], nil
}

func (d *Samba) smbConf(dir string) string {
	return fmt.Sprintf(`[global]
	realm = %[1]s
	workgroup = AD
	netbios name = DC
	server role = active directory domain controller
	server services = kdc, dns
	interfaces = %[2]s
	bind interfaces only = yes
	dns port = 5353
	dns forwarder =
	dns zone transfer clients allow = 198.18.0.0/15
	ldb:nosync = yes
	private dir = %[3]s/private
	state directory = %[3]s/state
	cache directory = %[3]s/cache
	lock directory = %[3]s/lock
	pid directory = %[3]s
	binddns dir = %[3]s/bind-dns
	ncalrpc dir = %[3]s/ncalrpc
[sysvol]
	path = %[3]s/sysvol
[netlogon]
	path = %[3]s/sysvol/scripts
`, d.Realm, d.KDC, dir)
}

func (d *Samba) namedConf(dir, module string) string {
	return fmt.Sprintf(`options {
	directory "%[1]s/named"; pid-file "named.pid"; session-keyfile "session.key";
	listen-on { %[2]s; }; listen-on-v6 { none; };
	recursion no; dnssec-validation no; notify no; empty-zones-enable no;
	tkey-gssapi-keytab "%[1]s/bind-dns/dns.keytab";
};
controls {};
logging {
	category default { default_stderr; };
	category update { null; }; category update-security { null; }; category xfer-out { null; }; category database { null; };
};
dlz "directory" { database "dlopen %[3]s -H %[1]s/private/sam.ldb"; };
`, dir, d.KDC, module)
}
