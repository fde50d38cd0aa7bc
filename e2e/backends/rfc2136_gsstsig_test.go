package backends_test

import (
	"context"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/rfc2136"
)

func startKerberos(t *testing.T, c stack.KerberosConfig) *stack.Kerberos {
	t.Helper()
	k, err := stack.ForTest(t).Kerberos(t.Context(), c)
	if err != nil {
		t.Fatal(err)
	}
	return k
}

// userOf is the realm's user in the settings of a backend.
func userOf(k *stack.Kerberos) rfc2136.GSSTSIG {
	return rfc2136.GSSTSIG{Enabled: true, Username: k.User, Password: k.Password, ConfigFile: k.Conf, ServerName: k.Server}
}

func TestRFC2136GSSTSIGConformanceOnBIND(t *testing.T) {
	t.Parallel()
	k := startKerberos(t, stack.KerberosConfig{})
	stack.OnEachBIND(t, func(t *testing.T, v stack.BINDVersion) {
		n := startNamed(t, stack.NamedConfig{Zones: zoneNames(conformanceZones), Version: v, Kerberos: k})
		conformOnBIND(t, n, rfc2136.Config{GSSTSIG: userOf(k)})
	})
}

func admin(t *testing.T, k *stack.Kerberos, commands ...string) {
	t.Helper()
	if err := k.Admin(t.Context(), commands...); err != nil {
		t.Fatal(err)
	}
}

func TestRFC2136GSSTSIGUserIsRefused(t *testing.T) {
	t.Parallel()
	k := startKerberos(t, stack.KerberosConfig{})
	_, s := startBIND(t, stack.NamedConfig{Kerberos: k})
	admin(t, k,
		"addprinc -pw secret -pwexpire yesterday old",
		"addprinc -pw secret -expire yesterday gone",
		"addprinc -pw secret -allow_tix locked",
		"addprinc -pw secret nobody")
	closedPort, err := stack.FreePort()
	if err != nil {
		t.Fatal(err)
	}

	as := func(name string) func(*rfc2136.GSSTSIG) {
		return func(u *rfc2136.GSSTSIG) { u.Username, u.Password = name, "secret" }
	}
	for name, c := range map[string]struct {
		change func(*rfc2136.GSSTSIG)
		kind   backend.Kind
		words  []string
	}{
		"a wrong password": {
			change: func(u *rfc2136.GSSTSIG) { u.Password = "wrong" },
			kind:   backend.Denied,
			words:  []string{"another password for svc-dns@EXAMPLE.ORG"},
		},
		"an expired password": {
			change: as("old"),
			kind:   backend.Denied,
			words:  []string{"the password of old@EXAMPLE.ORG has expired"},
		},
		"an expired account": {
			change: as("gone"),
			kind:   backend.Denied,
			words:  []string{"the account of gone@EXAMPLE.ORG has expired"},
		},
		"a locked account": {
			change: as("locked"),
			kind:   backend.Denied,
			words:  []string{"locked@EXAMPLE.ORG is disabled or locked"},
		},
		"an unknown user": {change: as("unknown"), kind: backend.Denied, words: []string{"no user unknown@EXAMPLE.ORG"}},
		"no service principal": {
			change: func(u *rfc2136.GSSTSIG) { u.ServerName = "other.example.org" },
			kind:   backend.Denied,
			words:  []string{"no service DNS/other.example.org"},
		},
		"no KDC": {
			change: func(u *rfc2136.GSSTSIG) { u.KDCs = []string{fmt.Sprintf("127.0.0.1:%d", closedPort)} },
			kind:   backend.Temporary,
			words:  []string{"no KDC answers for svc-dns@EXAMPLE.ORG", "refused"},
		},
		"a user without permission": {
			change: as("nobody"),
			kind:   backend.Denied,
			words:  []string{"REFUSED", "key nobody@EXAMPLE.ORG"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			user := userOf(k)
			c.change(&user)
			b := s.open(t, rfc2136.Config{GSSTSIG: user})
			_, err := b.List(t.Context(), faultZone)
			requireFailure(t, err, c.kind, c.words...)
			requireFailure(t, b.Apply(t.Context(), faultZone, creations(1, "192.0.2.1")), c.kind, c.words...)
			if strings.Contains(err.Error(), user.Password) {
				t.Errorf("the password is shown: %v", err)
			}
		})
	}
	mustList(t, s.open(t, rfc2136.Config{GSSTSIG: userOf(k)}), 0)
}

// Directories lock accounts after a few attempts.
func TestRFC2136GSSTSIGWrongPasswordIsTriedOnce(t *testing.T) {
	t.Parallel()
	k := startKerberos(t, stack.KerberosConfig{})
	_, s := startBIND(t, stack.NamedConfig{Kerberos: k})
	user := userOf(k)
	user.Password = ""
	user.PasswordFile = filepath.Join(t.TempDir(), "password")
	write := func(password string) {
		if err := os.WriteFile(user.PasswordFile, []byte(password+"\n"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	write("wrong")
	b := s.open(t, rfc2136.Config{GSSTSIG: user})
	for range 5 {
		_, err := b.List(t.Context(), faultZone)
		requireFailure(t, err, backend.Denied, "another password")
	}
	if n := strings.Count(k.LogTail(1000), "verify failure"); n != 1 {
		t.Errorf("the wrong password was tried %d times", n)
	}
	write(k.Password)
	mustList(t, b, 0)
}

func TestRFC2136GSSTSIGReportsClockSkew(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		kdc  stack.KerberosConfig
		bind stack.NamedConfig
		want []string
	}{
		"the KDC's": {
			kdc:  stack.KerberosConfig{Ahead: time.Hour},
			want: []string{"the clocks of the KDC and of this machine differ too much"},
		},
		"the server's": {
			bind: stack.NamedConfig{Ahead: time.Hour},
			want: []string{"does not accept the ticket for DNS/ns.example.org", "clock"},
		},
		"an expired ticket": {
			kdc:  stack.KerberosConfig{Ahead: -4 * time.Minute, Lifetime: 2 * time.Minute},
			want: []string{"the ticket for DNS/ns.example.org has expired"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			k := startKerberos(t, c.kdc)
			c.bind.Kerberos = k
			_, s := startBIND(t, c.bind)
			_, err := s.open(t, rfc2136.Config{GSSTSIG: userOf(k)}).List(t.Context(), faultZone)
			requireFailure(t, err, backend.Denied, c.want...)
		})
	}
}

func TestRFC2136GSSTSIGOnAServerWithoutKerberos(t *testing.T) {
	t.Parallel()
	k := startKerberos(t, stack.KerberosConfig{})
	_, s := startBIND(t, stack.NamedConfig{ZoneOptions: "allow-update { any; }; allow-transfer { any; };"})
	err := s.open(t, rfc2136.Config{GSSTSIG: userOf(k)}).Apply(t.Context(), faultZone, creations(1, "192.0.2.1"))
	requireFailure(t, err, backend.Denied, s.addr+" does not accept Kerberos tickets")
}

func TestRFC2136GSSTSIGKeytabMustMatchTheRealm(t *testing.T) {
	t.Parallel()
	k := startKerberos(t, stack.KerberosConfig{})
	other := startKerberos(t, stack.KerberosConfig{Realm: "OTHER.ORG"})
	_, s := startBIND(t, stack.NamedConfig{Kerberos: k})
	withKeytabOf := func(realm *stack.Kerberos) rfc2136.GSSTSIG {
		path, err := realm.Keys(t.Context(), realm.User)
		if err != nil {
			t.Fatal(err)
		}
		user := userOf(k)
		user.Password = ""
		user.KeytabFile = path
		return user
	}

	mustApply(t, s.open(t, rfc2136.Config{GSSTSIG: withKeytabOf(k)}), creations(10, "192.0.2.1")...)

	_, err := rfc2136.New(rfc2136.Config{Servers: []string{s.addr}, GSSTSIG: withKeytabOf(other)})
	if err == nil || !strings.Contains(err.Error(), "must have a key of svc-dns@EXAMPLE.ORG: it has those of svc-dns@OTHER.ORG") {
		t.Errorf("a keytab of another realm: %v", err)
	}
}

// Tickets expire every three seconds, and no operation may fail.
func TestRFC2136GSSTSIGRenewsTickets(t *testing.T) {
	t.Parallel()
	k := startKerberos(t, stack.KerberosConfig{Lifetime: 3 * time.Second})
	_, s := startBIND(t, stack.NamedConfig{Kerberos: k})
	b := s.open(t, rfc2136.Config{GSSTSIG: userOf(k)})
	began := time.Now()
	for i := 0; time.Since(began) < 8*time.Second; i++ {
		set := addressOf(i, "192.0.2.1")
		mustApply(t, b, backend.Change{New: &set})
		mustList(t, b, i+1)
		time.Sleep(100 * time.Millisecond)
	}
	if n := strings.Count(k.LogTail(1000), "TGS_REQ"); n < 2 {
		t.Errorf("%d tickets in eight seconds", n)
	}
}

// A restarted server has lost all GSS contexts, and may have a new key.
func TestRFC2136GSSTSIGSurvivesAServerRestart(t *testing.T) {
	t.Parallel()
	k := startKerberos(t, stack.KerberosConfig{})
	n, s := startBIND(t, stack.NamedConfig{Kerberos: k})
	b := s.open(t, rfc2136.Config{GSSTSIG: userOf(k)})
	mustApply(t, b, creations(10, "192.0.2.1")...)
	for _, newKey := range []bool{false, true} {
		n.Kill()
		if newKey {
			if err := os.Remove(k.Keytab); err != nil {
				t.Fatal(err)
			}
			admin(t, k, "cpw -randkey DNS/"+k.Server)
			if _, err := k.Keys(t.Context(), "DNS/"+k.Server); err != nil {
				t.Fatal(err)
			}
		}
		if err := n.Restart(t.Context()); err != nil {
			t.Fatal(err)
		}
		mustList(t, b, 20) // ten hosts and their ownership records
	}
}

// No KDC is configured, so the backend has to find it by its SRV record.
// The test replaces the process's default resolver, so it must not run in parallel.
func TestRFC2136GSSTSIGFindsTheKDC(t *testing.T) {
	const zone = "example.org"
	k := startKerberos(t, stack.KerberosConfig{})
	n := startNamed(t, stack.NamedConfig{Zones: []string{zone}, Kerberos: k})
	s := &dnsServer{n.Addr, n.Key, []string{zone}}
	_, kdc, _ := net.SplitHostPort(k.KDC)
	_, port, _ := net.SplitHostPort(n.Addr)
	for _, r := range []backend.RRset{
		{Key: backend.Key{Name: "_kerberos._tcp." + zone, Type: "SRV"}, Values: []string{"0 0 " + kdc + " kdc." + zone}},
		{Key: backend.Key{Name: "kdc." + zone, Type: "A"}, Values: []string{"127.0.0.1"}},
		{Key: backend.Key{Name: k.Server, Type: "A"}, Values: []string{"127.0.0.1"}},
	} {
		s.put(t, zone, r)
	}

	before := net.DefaultResolver
	t.Cleanup(func() { net.DefaultResolver = before })
	net.DefaultResolver = &net.Resolver{PreferGo: true, Dial: func(ctx context.Context, network, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, network, n.Addr)
	}}

	conf := filepath.Join(t.TempDir(), "krb5.conf")
	if err := os.WriteFile(conf, []byte("[libdefaults]\n default_realm = "+k.Realm+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	b := s.open(t, rfc2136.Config{Servers: []string{net.JoinHostPort(k.Server, port)}, GSSTSIG: rfc2136.GSSTSIG{
		Enabled: true, Username: k.User, Password: k.Password, ConfigFile: conf,
	}})
	if sets, err := b.List(t.Context(), zone); err != nil || len(sets) != 3 {
		t.Errorf("%d RRsets, want 3: %v", len(sets), err)
	}
}
