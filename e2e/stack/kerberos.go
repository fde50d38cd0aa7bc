package stack

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// KerberosConfig describes a realm.
type KerberosConfig struct {
	Realm    string        // "EXAMPLE.ORG" when empty
	Lifetime time.Duration // maximum lifetime of tickets; 0: a day
	Ahead    time.Duration // how far the KDC's clock is ahead of the machine's
}

// Kerberos is a realm with a running KDC of MIT Kerberos, a user, and a DNS server as a service.
type Kerberos struct {
	*Part
	Realm    string
	KDC      string // host:port for TCP
	Conf     string // path of its krb5.conf
	User     string // the user that may update DNS
	Password string // of User
	Server   string // name of the DNS server; the service is DNS/Server
	Keytab   string // path of the keys of the service

	dir string
	env []string
}

// Principal is the user with the realm.
func (k *Kerberos) Principal() string { return k.User + "@" + k.Realm }

// Kerberos starts a KDC and waits until it accepts connections. It writes no files to /etc or /var.
func (s *Stack) Kerberos(ctx context.Context, cfg KerberosConfig) (*Kerberos, error) {
	port, err := FreePort()
	if err != nil {
		return nil, err
	}
	k := &Kerberos{
		Realm: cmp.Or(cfg.Realm, "EXAMPLE.ORG"), KDC: fmt.Sprintf("127.0.0.1:%d", port),
		User: "svc-dns", Password: "correct horse", Server: "ns.example.org",
	}

	name := "kdc-" + strings.ToLower(k.Realm)
	k.dir = filepath.Join(s.Dir, name)
	k.Conf = filepath.Join(k.dir, "krb5.conf")
	profile := filepath.Join(k.dir, "kdc.conf")
	k.env = []string{"KRB5_CONFIG=" + k.Conf, "KRB5_KDC_PROFILE=" + profile, "KRB5RCACHEDIR=" + k.dir}
	lifetime := cmp.Or(cfg.Lifetime, 24*time.Hour)
	err = writeFiles(k.dir, map[string]string{
		"krb5.conf": krb5Conf(k.Realm, k.KDC),
		"kdc.conf":  k.kdcConf(lifetime),
	})
	if err != nil {
		return nil, err
	}

	if err := k.createDatabase(ctx); err != nil {
		return nil, err
	}
	if k.Keytab, err = k.Keys(ctx, "DNS/"+k.Server); err != nil {
		return nil, err
	}

	program, err := System("krb5kdc", "krb5-kdc")
	if err != nil {
		return nil, err
	}
	clock, err := s.shiftedClockEnv(ctx, cfg.Ahead)
	if err != nil {
		return nil, err
	}
	cmd := exec.Command(program, "-n") // stay in the foreground
	cmd.Env = slices.Concat(os.Environ(), k.env, clock)
	k.Part, err = s.Start(ctx, name, connects("tcp", k.KDC), cmd)
	return k, err
}

// createDatabase creates the realm's database with two principals: the user and the DNS service.
func (k *Kerberos) createDatabase(ctx context.Context) error {
	const noInput = ""
	// -s stores the master key in a file, and -P is its password.
	if _, err := k.run(ctx, noInput, "kdb5_util", "krb5-kdc", "create", "-s", "-P", "master"); err != nil {
		return err
	}
	return k.Admin(ctx, fmt.Sprintf("addprinc +requires_preauth -pw %q %s", k.Password, k.User), "addprinc -randkey DNS/"+k.Server)
}

// kdcConf is the configuration of the KDC, whose tickets are valid for at most the lifetime.
func (k *Kerberos) kdcConf(lifetime time.Duration) string {
	return fmt.Sprintf(`[logging]
	kdc = STDERR
[realms]
	%[1]s = {
		kdc_listen = %[2]s
		kdc_tcp_listen = %[2]s
		database_name = %[3]s/principal
		key_stash_file = %[3]s/stash
		max_life = %[4]ds
		supported_enctypes = aes256-cts:normal aes128-cts:normal
	}
`, k.Realm, k.KDC, k.dir, int(lifetime.Seconds()))
}

// krb5Conf is the configuration of a realm's clients.
func krb5Conf(realm, kdc string) string {
	return fmt.Sprintf(`[libdefaults]
	default_realm = %[1]s
	dns_lookup_realm = false
	dns_lookup_kdc = false
	dns_canonicalize_hostname = false
	rdns = false
[realms]
	%[1]s = {
		kdc = %[2]s
	}
`, realm, kdc)
}

// Admin runs commands of kadmin, "addprinc -pw secret svc-dns" for example.
func (k *Kerberos) Admin(ctx context.Context, commands ...string) error {
	out, err := k.run(ctx, strings.Join(commands, "\n")+"\n", "kadmin.local", "krb5-admin-server")
	if err != nil {
		return err
	}
	// kadmin prints errors, but still exits with status 0. Its errors have the form "<problem> while <action>".
	for line := range strings.Lines(out) {
		if strings.Contains(line, " while ") {
			return fmt.Errorf("kadmin.local: %s", strings.TrimSpace(line))
		}
	}
	return nil
}

// Keys exports a principal's keys to a keytab without changing them, and returns its path.
func (k *Kerberos) Keys(ctx context.Context, principal string) (string, error) {
	path := filepath.Join(k.dir, strings.ReplaceAll(principal, "/", "-")+".keytab")
	return path, k.Admin(ctx, "ktadd -norandkey -k "+path+" "+principal)
}

func (k *Kerberos) run(ctx context.Context, input, program, debianPackage string, args ...string) (string, error) {
	path, err := System(program, debianPackage)
	if err != nil {
		return "", err
	}
	cmd := exec.CommandContext(ctx, path, args...)
	cmd.Env = append(os.Environ(), k.env...)
	cmd.Stdin = strings.NewReader(input)
	out, err := cmd.CombinedOutput()
	if err != nil {
		err = fmt.Errorf("%s: %w: %s", program, err, out)
	}
	return string(out), err
}
