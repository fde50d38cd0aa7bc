package zones

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
)

// The zones are so small that BIND responds to IXFR with the whole zone, unless max-ixfr-ratio is raised.
func TestReloadBIND(t *testing.T) {
	for name, c := range map[string]struct{ options, policy string }{
		"plain":       {},
		"signed":      {policy: "default"},
		"differences": {options: "ixfr-from-differences yes; max-ixfr-ratio unlimited;"},
	} {
		for version := range 2 {
			t.Run(fmt.Sprint(name, version), func(t *testing.T) {
				t.Parallel()
				s := newFixture(t)
				s.bindCount = version
				a := s.bind("a", v1alpha1.Primary, stack.BINDConfig{Options: c.options})
				s.checkReload(a.Server, c.policy, func(replaceFile func()) {
					s.rndc(a, "freeze", s.zone)
					time.Sleep(2 * time.Second) // BIND writes the file after its response
					replaceFile()
					s.rndc(a, "thaw", s.zone)
				})
			})
		}
	}
}

func TestReloadKnot(t *testing.T) {
	for name, policy := range map[string]string{"plain": "", "signed": "default"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newFixture(t)
			a := s.knot("a", v1alpha1.Primary)
			program, err := stack.System("knotc", "knot")
			s.must(err)
			knotc := func(command string) {
				if out, err := exec.CommandContext(s.ctx, program, "-s", a.Socket, "-b", command, s.zone).CombinedOutput(); err != nil {
					t.Fatalf("knotc %s: %v: %s", command, err, out)
				}
			}
			s.checkReload(a.Server, policy, func(replaceFile func()) {
				knotc("zone-flush")
				replaceFile()
				knotc("zone-reload")
			})
		})
	}
}

// checkReload checks that a second primary repeats the deletions on a primary, but nothing of a backup that it loads while it runs.
func (s *fixture) checkReload(restored *stack.Server, policy string, reload func(replaceFile func())) {
	a, b := &stack.BIND{Server: restored}, s.primary("b") // nsupdate and awaitAnswer only use the address and the key
	z := s.dnszone("zone", s.zone)
	z.Spec.DNSSECPolicy = policy
	s.create(z)
	s.awaitCondition(z, v1alpha1.Ready, "True Serving")
	s.awaitCondition(z, v1alpha1.Degraded, "False AsWished")
	acme, added, changed := "acme."+s.zone, "added."+s.zone, "changed."+s.zone
	addAndDelete := func() {
		s.nsupdate(a, "update add "+acme+" 60 TXT token")
		s.awaitAnswer(acme, "TXT", []string{`"token"`}, b)
		s.nsupdate(a, "update delete "+acme+" TXT")
		s.awaitAnswer(acme, "TXT", nil, b)
	}
	addAndDelete()

	s.nsupdate(a, "update add "+changed+" 60 TXT old")
	backup := s.transferAll(restored)
	s.nsupdate(a, "update delete "+changed+" TXT", "update add "+changed+" 60 TXT new", "update add "+added+" 60 TXT new")
	s.awaitAnswer(added, "TXT", []string{`"new"`}, b)
	reload(func() {
		backup[0].(*dns.SOA).Serial = s.transferAll(restored)[0].(*dns.SOA).Serial + 1
		s.replaceZoneFile(restored, backup)
	})
	s.awaitAnswer(added, "TXT", nil, a)
	s.mentions(s.awaitCondition(z, v1alpha1.Degraded, "True PrimariesDiffer"), added)

	addAndDelete()
	s.awaitAnswer(added, "TXT", []string{`"new"`}, b)
	s.awaitAnswer(changed, "TXT", []string{`"new"`}, b)
}

// transferAll returns the records of the fixture's zone, beginning with its SOA.
func (s *fixture) transferAll(server *stack.Server) (records []dns.RR) {
	s.Helper()
	const allowedSkew = 300 // seconds
	key := dns.Fqdn(server.Key.Name)
	query := new(dns.Msg).SetAxfr(dns.Fqdn(s.zone)).SetTsig(key, dns.Fqdn(server.Key.Algorithm), allowedSkew, time.Now().Unix())
	messages, err := (&dns.Transfer{ReadTimeout: waitTimeout, TsigSecret: map[string]string{key: server.Key.Secret}}).In(query, server.Addr)
	s.must(err)
	for m := range messages {
		s.must(m.Error)
		records = append(records, m.RR...)
	}
	return records[:len(records)-1] // the last record repeats the SOA
}

func (s *fixture) replaceZoneFile(server *stack.Server, records []dns.RR) {
	s.Helper()
	files, err := filepath.Glob(filepath.Join(server.Dir, "spokedns."+s.zone+".*.db"))
	if len(files) != 1 {
		s.Fatalf("the zone has the files %q: %v", files, err)
	}
	var text strings.Builder
	for _, record := range records {
		fmt.Fprintln(&text, record)
	}
	s.must(os.WriteFile(files[0], []byte(text.String()), 0o600))
}
