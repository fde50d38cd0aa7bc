package charts_test

import (
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	appsv1 "k8s.io/api/apps/v1"
	rbacv1 "k8s.io/api/rbac/v1"

	"github.com/spokedns/spokedns/e2e/stack"
)

// Only the Secrets of rotated keys are writable.
func TestKeysAreReadableOnlyInServerNamespaces(t *testing.T) {
	// A permission is "namespace: verb resource.group name". The namespaces bind and knot have servers.
	for values, want := range map[string][]string{
		"least": {"dns: get secrets. *"},
		"full":  {"bind: get secrets. *", "bind: update secrets. bind-control", "knot: get secrets. *", "knot: update secrets. bind-control"},
	} {
		r := render(t, chartDir(t, "zonecontroller"), "testdata/zonecontroller/"+values+".yaml")
		var got []string
		add := func(namespace string, rules []rbacv1.PolicyRule) {
			for _, permission := range flattenRules(rules) {
				if strings.Contains(permission, " secrets.") {
					got = append(got, namespace+": "+permission)
				}
			}
		}
		for _, role := range all[rbacv1.ClusterRole](r, "ClusterRole") {
			add("", role.Rules) // in all namespaces
		}
		for _, role := range all[rbacv1.Role](r, "Role") {
			add(role.Namespace, role.Rules)
		}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("%s: want -, got +:\n%s", values, diff)
		}
	}
}

// zonecontroller runs with the release's flags and service account. It must become the leader without a denied request, and all its metrics
// must be documented.
func (s server) runsZonecontroller(t *testing.T) {
	r := render(t, chartDir(t, "zonecontroller"), "testdata/zonecontroller/least.yaml")
	s.applyRBAC(r)
	program, err := stack.Program(t.Context(), "zonecontroller")
	if err != nil {
		t.Fatal(err)
	}
	ports := freePorts(t, 2)
	httpPort, transferPort := ports[0], ports[1]
	var args []string
	for _, a := range get[appsv1.Deployment](r, "Deployment", "edge-zonecontroller").Spec.Template.Spec.Containers[0].Args {
		args = append(args, strings.Replace(a, ":8053", "127.0.0.1"+transferPort, 1))
	}
	cmd := exec.Command(program, append(args, "--kubeconfig="+s.kubeconfig("edge-zonecontroller"), "--listen=127.0.0.1"+httpPort)...)
	cmd.Env = []string{"POD_NAMESPACE=" + namespace, "POD_IP=127.0.0.1"}
	process, err := stack.ForTest(t).Start(t.Context(), "zonecontroller", nil, cmd)
	if err != nil {
		t.Fatal(err)
	}

	var scraped stack.Metrics
	deadline := time.Now().Add(2 * time.Minute)
	for scraped.Sum("spokedns_zone_leader") != 1 && time.Now().Before(deadline) {
		scraped, err = stack.Scrape(t.Context(), fmt.Sprintf("http://127.0.0.1%s/metrics", httpPort))
		time.Sleep(200 * time.Millisecond)
	}
	log, readErr := os.ReadFile(process.Log)
	if readErr != nil {
		t.Fatal(readErr)
	}
	if err != nil || scraped.Sum("spokedns_zone_leader") != 1 {
		t.Fatalf("zonecontroller is not the leader: %v\n%s", err, log)
	}
	if strings.Contains(string(log), "is forbidden: User") {
		t.Errorf("something was denied:\n%s", log)
	}

	known := knownSeries(t)
	for name := range scraped {
		if _, documented := known[name]; strings.HasPrefix(name, "spokedns_") && !documented {
			t.Errorf("docs/metrics.md does not explain %s", name)
		}
	}
}

func TestTheZonecontrollerChartRefusesWrongValues(t *testing.T) {
	expectRejected(t, "zonecontroller", "testdata/zonecontroller/least.yaml", []wrong{
		{`image.repository=`, "image.repository"},
		{`replicas=0`, "replicas"},
		{`serverNamespace=["bind"]`, "serverNamespace"},
		{`serverNamespaces=["Bind"]`, "serverNamespaces"},
		{`serverNamespaces="bind"`, "serverNamespaces"},
		{`rotatedSecrets=["A_B"]`, "rotatedSecrets"},
		{`lease=Zones`, "lease"},
		{`removal=false`, "removal"},
		{`parallel=0`, "parallel"},
		{`poll=2`, "poll"},
		{`probe=often`, "probe"},
		{`transfer.port=70000`, "port"},
		{`transfer.listen=":53"`, "listen"},
		{`hostNetwork="yes"`, "hostNetwork"},
		{`extraArgs=["zones=1"]`, "extraArgs"},
		{`networkPolicy.serversFrom=[{"cidr":"10.0.0.0/8"}]`, "cidr"},
		{`dashboard.label={}`, "label"},
		{`prometheusRule.runbookURL=x`, "runbookURL"},
	})
}
