package journey_test

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/spokedns/spokedns/e2e/stack"
)

// planned contains the fields of `spokedns plan -o json` that the tests check.
type planned struct {
	Views []struct {
		Name  string
		Names []struct {
			Host, Action, Why string
			Before, After     []plannedRecord
		}
	}
}

type plannedRecord struct {
	Type   string
	TTL    int
	Values []string
}

// plan runs `spokedns plan` with the webhook's configuration and the flags of the external-dns Deployment.
func (s *site) plan() (p planned, status int) {
	s.Helper()
	cmd := exec.CommandContext(s.ctx, s.shared.program, "plan", "--config="+s.webhook.ConfigFile, "--kubeconfig="+s.shared.api.Kubeconfig,
		"--like=deployment/external-dns", "--namespace="+s.ns, "--output=json", "--all")
	var stderr strings.Builder
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil && cmd.ProcessState == nil { // the program has not started
		s.Fatal(err)
	}
	if err := json.Unmarshal(out, &p); err != nil {
		s.Fatalf("plan: %v\n%s\n%s", err, out, &stderr)
	}
	return p, cmd.ProcessState.ExitCode()
}

// records returns the records of each name before and after the planned changes.
func (p planned) records() (before, after map[string][]plannedRecord) {
	before = map[string][]plannedRecord{}
	after = map[string][]plannedRecord{}
	for _, v := range p.Views {
		for _, n := range v.Names {
			key := v.Name + " " + n.Host
			if len(n.Before) > 0 {
				before[key] = n.Before
			}
			if len(n.After) > 0 {
				after[key] = n.After
			}
		}
	}
	return before, after
}

func (p planned) actions() map[string]string {
	actions := map[string]string{}
	for _, v := range p.Views {
		for _, n := range v.Names {
			host, _, _ := strings.Cut(n.Host, ".")
			actions[v.Name+" "+host] = n.Action
		}
	}
	return actions
}

// With each version of external-dns, the zones end up as planned, and a second plan has no changes.
func TestPlanPredictsTheAppliedChanges(t *testing.T) {
	t.Parallel()
	for _, version := range []string{"v0.20", "v0.24"} {
		t.Run(version, func(t *testing.T) {
			t.Parallel()
			s := newFaultySite(t)
			externalDNS := stack.ExternalDNSConfig{Version: version, Sources: []string{"ingress", "service", "gateway-httproute", "crd"}}
			s.start(splitHorizon(s), externalDNS)
			s.must(s.shared.api.ApplyYAML(s.ctx, deploymentOf(s, s.dns.Args())))

			stays := ingress{name: "stays", class: "nginx", hosts: []string{"stays"}, at: []string{"10.1.0.10"}}
			moves := ingress{name: "moves", class: "nginx", hosts: []string{"moves"}, at: []string{"10.1.0.11"}}
			goes := service{name: "goes", hosts: []string{"goes"}, at: []string{"10.1.0.30"}}
			s.apply(stays, moves, goes)
			bind(s).answers("goes", "A", hub4)
			s.settle()
			s.dns.Stop()

			// The objects change while external-dns is stopped, so that plan has something to predict.
			moves.at = []string{"10.1.0.12"}
			s.apply(moves,
				ingress{name: "admin", class: "nginx-internal", hosts: []string{"admin"}, at: []string{"10.1.0.13"}},
				gateway{name: "edge", class: "envoy", at: []string{"10.1.0.20"}},
				httpRoute{name: "api", gateway: "edge", hosts: []string{"api"}},
				service{name: "mqtt", hosts: []string{"mqtt"}, at: []string{"10.1.0.31"}, annotations: map[string]string{ttlAnnotation: "90"}},
			)
			s.remove(goes)
			predicted, status := s.plan()
			if status != 2 {
				t.Errorf("exit status %d, want 2: there is something to do", status)
			}
			wantActions := map[string]string{
				"public stays":   "keep",
				"public moves":   "keep",
				"public goes":    "delete",
				"public admin":   "drop",
				"public api":     "create",
				"public mqtt":    "create",
				"internal stays": "keep",
				"internal moves": "change",
				"internal goes":  "delete",
				"internal admin": "create",
				"internal api":   "create",
				"internal mqtt":  "create",
			}
			if diff := cmp.Diff(wantActions, predicted.actions()); diff != "" {
				t.Errorf("the plan (-want +got):\n%s", diff)
			}

			s.startExternalDNS(externalDNS)
			coreDNS(s).answers("mqtt", "A", "10.1.0.31")
			coreDNS(s).awaitNoRecords("goes", "A")
			s.settle()
			now, status := s.plan()
			if status != 0 {
				t.Errorf("exit status %d, want 0: external-dns has done everything", status)
			}
			_, predictedRecords := predicted.records()
			actualRecords, _ := now.records()
			if diff := cmp.Diff(predictedRecords, actualRecords); diff != "" {
				t.Errorf("the records differ from the plan (-planned +actual):\n%s", diff)
			}
		})
	}
}

// deploymentOf is a Deployment that would run external-dns with the arguments.
func deploymentOf(s *site, args []string) string {
	quoted, err := json.Marshal(args)
	s.must(err)
	return fmt.Sprintf(`apiVersion: apps/v1
kind: Deployment
metadata: {name: external-dns, namespace: %s}
spec:
  selector: {matchLabels: {app: x}}
  template:
    metadata: {labels: {app: x}}
    spec:
      containers: [{name: external-dns, image: external-dns, args: %s}]
`, s.ns, quoted)
}

// The names were created manually, or by a cluster that no longer exists.
func TestExistingNamesFollowRulesOnlyAfterTakeover(t *testing.T) {
	t.Parallel()
	s := newFaultySite(t)
	dns := bind(s)
	s.nsupdate("A", "byhand", "192.0.2.1")
	config := setup{views: []view{{name: "public", backend: s.bind(), rules: hubRules}}}
	www := ingress{name: "www", class: "nginx", hosts: []string{"byhand", "alias", "inherited"}, at: []string{"10.1.0.10"}}
	old := ingress{name: "old", class: "nginx", hosts: []string{"inherited"}, at: []string{"10.1.0.9"}}

	// A cluster with the owner ID "gone" leaves the name "inherited" behind.
	s.apply(old)
	s.start(config, stack.ExternalDNSConfig{Owner: "gone"})
	dns.answers("inherited", "A", hub4)
	s.settle()
	s.dns.Stop()
	s.remove(old)

	// The new cluster requests all three names, but owns none of them.
	s.startExternalDNS(stack.ExternalDNSConfig{Owner: "here"})
	s.settle()
	s.nsupdate("CNAME", "alias", "elsewhere.example.net.")
	s.settle()
	s.apply(www)
	s.settle()
	dns.answersNow("byhand", "A", "192.0.2.1")
	admin := &team{site: *s, api: s.client(s.shared.api.Kubeconfig)}
	admin.awaitIngressEvent("www", "NameLeftAlone", "no ownership record")

	// Without flags, takeover takes only the records that have no owner.
	s.must(s.shared.api.ApplyYAML(s.ctx, deploymentOf(s, s.dns.Args())))
	output := s.takeover()
	if !strings.Contains(output, "inherited."+s.zone+" is left: external-dns does not own it: its owner ID is gone") ||
		!strings.Contains(output, "192.0.2.1 → "+hub4) {
		t.Errorf("unexpected output:\n%s", output)
	}
	dns.answers("byhand", "A", hub4)
	dns.answers("alias", "A", hub4)
	s.takeover("--from-owner=gone")
	s.settle()

	// The names now follow the rules, and are deleted with their Ingress.
	config.hub = []string{"203.0.113.77"}
	s.reload(config)
	dns.answers("byhand", "A", "203.0.113.77")
	dns.answers("inherited", "A", "203.0.113.77")
	s.remove(www)
	dns.awaitNoRecords("byhand", "A")
	dns.awaitNoRecords("inherited", "A")
	s.checkRunning()
}

// An administrator lists a name in Git. The plan shows what follows, and no other record is touched.
func TestTakeoverByConfiguration(t *testing.T) {
	t.Parallel()
	s := newFaultySite(t)
	dns := bind(s)
	s.nsupdate("A", "listed", "192.0.2.1")
	s.nsupdate("CNAME", "alias", "elsewhere.example.net.")
	s.nsupdate("A", "unlisted", "192.0.2.1")
	s.nsupdate("A", "ofothers", "192.0.2.1")
	const owner = "externalDNS: {txtOwnerID: here}\n"
	config := setup{views: []view{{name: "public", backend: s.bind(), rules: hubRules}}, options: owner}
	www := ingress{name: "www", class: "nginx", hosts: []string{"listed", "alias", "unlisted", "ofothers"}, at: []string{"10.1.0.10"}}
	s.apply(www)
	s.start(config, stack.ExternalDNSConfig{Owner: "here"})
	s.settle()
	dns.answersNow("listed", "A", "192.0.2.1")

	config.options += fmt.Sprintf("names: {takeOver: [{host: listed.%s, namespace: %s}, {host: alias.%[1]s, namespace: %[2]s}, "+
		"{host: ofothers.%[1]s, namespace: others}]}", s.zone, s.ns)
	next := filepath.Join(t.TempDir(), "next.yaml")
	s.must(os.WriteFile(next, []byte(config.yaml(s)), 0o600))
	s.must(s.shared.api.ApplyYAML(s.ctx, deploymentOf(s, s.dns.Args())))
	plan, _ := exec.CommandContext(s.ctx, s.shared.program, "plan", "--config="+next, "--kubeconfig="+s.shared.api.Kubeconfig,
		"--like=deployment/external-dns", "--namespace="+s.ns).CombinedOutput() // it exits with 2 for changes
	warning := fmt.Sprintf("TAKES OVER the existing records of alias.%s, listed.%[1]s\n", s.zone)
	if !strings.Contains(string(plan), "192.0.2.1 → "+hub4) || !strings.Contains(string(plan), warning) {
		t.Errorf("unexpected plan:\n%s", plan)
	}
	dns.answersNow("listed", "A", "192.0.2.1")

	s.reload(config)
	dns.answers("listed", "A", hub4)
	dns.answers("alias", "A", hub4)
	s.remove(www)
	dns.awaitNoRecords("listed", "A")
	s.settle()

	// The entry has been used.
	s.nsupdate("A", "listed", "192.0.2.2")
	s.apply(www)
	dns.answers("alias", "A", hub4)
	s.settle()
	dns.answersNow("listed", "A", "192.0.2.2")
	dns.answersNow("unlisted", "A", "192.0.2.1")
	dns.answersNow("ofothers", "A", "192.0.2.1")
}

// takeover runs `spokedns takeover --yes` and returns its output.
func (s *site) takeover(flags ...string) string {
	s.Helper()
	args := []string{
		"takeover", "--config=" + s.webhook.ConfigFile, "--kubeconfig=" + s.shared.api.Kubeconfig,
		"--like=deployment/external-dns", "--namespace=" + s.ns, "--yes",
	}
	out, err := exec.CommandContext(s.ctx, s.shared.program, append(args, flags...)...).CombinedOutput()
	if err != nil {
		s.Fatalf("takeover: %v\n%s", err, out)
	}
	return string(out)
}
