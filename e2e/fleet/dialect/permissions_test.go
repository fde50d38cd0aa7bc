package dialect_test

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	rbacv1 "k8s.io/api/rbac/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/spokedns/spokedns/corednsconfig/corefile"
	"github.com/spokedns/spokedns/corednsconfig/dialect"
	"github.com/spokedns/spokedns/corednsconfig/rollout"
	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/release/chartdoc"
	"github.com/spokedns/spokedns/release/dist"
)

const (
	kubeSystem   = "kube-system"
	openshiftDNS = "openshift-dns"
)

// grant has the accounts for the permissions that one version prints for the modes Plan and Apply.
type grant struct {
	version string
	planner rollout.Cluster
	writer  client.Client
}

// testPrintedPermissions tests every fixture of package dialect with the permissions that "corednsconfig rights" prints, and with those
// that the last release printed. The API server must have the CRDs, because a request for an unknown kind needs no permission.
func testPrintedPermissions(t *testing.T, api *stack.APIServer) {
	lastRelease := permissionsOfLastRelease(t)
	inKubeSystem := grantsFor(t, api, lastRelease, kubeSystem)
	inOpenShiftDNS := grantsFor(t, api, lastRelease, openshiftDNS)
	inBoth := grantsFor(t, api, lastRelease, kubeSystem, openshiftDNS)

	files, err := filepath.Glob(fixturePath("*"))
	if err != nil || len(files) == 0 {
		t.Fatalf("no fixtures: %v", err)
	}
	for _, file := range files {
		name := strings.TrimSuffix(filepath.Base(file), ".yaml")
		t.Run(name, func(t *testing.T) {
			grants, grantsWithCache := inKubeSystem, inKubeSystem
			switch name {
			case "openshift", "microshift":
				grants, grantsWithCache = inOpenShiftDNS, inBoth
			case "no-service": // the search continues in openshift-dns, which earlier tests have created
				grants = inBoth
			}
			createObjects(t, api, name)
			d := checkGrants(t, api, grants)
			if d == nil {
				return
			}
			if name == "eks-addon" && d.Kind != dialect.EKSAddon {
				t.Errorf("the dialect is %s: the API server has not stored the add-on's field manager", d.Kind)
			}

			var additions []string
			if d.NodeLocal == nil {
				additions = append(additions, "chart-cache", "renamed-chart-cache")
			}
			if name == "k3s" {
				additions = append(additions, "chart-custom")
			}
			for _, addition := range additions {
				t.Run(addition, func(t *testing.T) {
					createObjects(t, api, filepath.Join("additions", addition))
					got := checkGrants(t, api, grantsWithCache)
					if wantCache := strings.HasSuffix(addition, "cache"); got == nil || got.Kind != d.Kind || (got.NodeLocal != nil) != wantCache {
						t.Errorf("detected %+v, want the dialect %s, and a cache on the nodes: %v", got, d.Kind, wantCache)
					}
				})
			}
		})
	}
}

// checkGrants checks that each grant gives the same result as the administrator's permissions. It returns the dialect, or nil if the
// cluster is not supported.
func checkGrants(t *testing.T, api *stack.APIServer, grants []grant) *dialect.Dialect {
	t.Helper()
	facts, err := dialect.Read(t.Context(), clientOf(t, api, asAdmin))
	if err != nil {
		t.Fatal(err)
	}
	d, detectErr := dialect.Detect(facts)
	unsupported, isUnsupported := errors.AsType[*dialect.Unsupported](detectErr)
	engine, err := rollout.New(rollout.Options{})
	if err != nil {
		t.Fatal(err)
	}

	rules := forwards("10.200.0.53", "openmcp.cluster")
	for _, g := range grants {
		t.Run(g.version, func(t *testing.T) {
			plan, err := engine.Plan(t.Context(), g.planner, rollout.Wish{Forwards: rules})
			if err != nil {
				t.Fatal(err)
			}
			if isUnsupported {
				reasons := []string{plan.Condition(rollout.Detected).Reason, plan.Condition(rollout.Supported).Reason}
				if !slices.Contains(reasons, string(unsupported.Reason)) {
					t.Errorf("the reasons are %q, want %s", reasons, unsupported.Reason)
				}
				return
			}
			if plan.Dialect != string(d.Kind) || !strings.Contains(plan.Diff, "openmcp.cluster") {
				t.Errorf("the dialect is %s, want %s and the zone in the diff:\n%s", plan.Dialect, d.Kind, plan.Diff)
			}

			// No role can list the ConfigMap of a cache whose name is unknown in advance. The plan then has a warning instead of an edit.
			want := mustPlan(t, d, rules).Edits
			if d.NodeLocal != nil && !slices.Contains([]string{"node-local-dns", "nodelocaldns"}, d.NodeLocal.Source.Name) {
				cache := d.NodeLocal.Source.Name
				want = slices.DeleteFunc(want, func(e dialect.Edit) bool { return e.Ref.Name == cache })
				if !strings.Contains(fmt.Sprint(plan.Warnings), cache) {
					t.Errorf("no warning names ConfigMap %s: %q", cache, plan.Warnings)
				}
			}
			if diff := cmp.Diff(editTexts(want), editTexts(writeRules(t, g.writer, rules))); diff != "" {
				t.Errorf("the edits differ: -administrator +printed permissions\n%s", diff)
			}
			writeRules(t, g.writer, nil)
		})
	}
	return d
}

// writeRules plans the rules as the user, writes all edits that are more than reports, and returns the edits.
func writeRules(t *testing.T, user client.Client, rules []corefile.Forward) []dialect.Edit {
	t.Helper()
	edits := mustPlan(t, detect(t, user), rules).Edits
	for _, e := range edits {
		if e.How == dialect.Report {
			continue
		}
		if err := e.Write(t.Context(), user); err != nil {
			t.Fatal(err)
		}
	}
	return edits
}

func mustPlan(t *testing.T, d *dialect.Dialect, rules []corefile.Forward) dialect.Change {
	t.Helper()
	change, err := d.Plan(rules)
	if err != nil {
		t.Fatal(err)
	}
	return change
}

func editTexts(edits []dialect.Edit) (texts []string) {
	for _, e := range edits {
		texts = append(texts, fmt.Sprintf("%s %s %s\n%s", e.How, e.Ref, e.Key, e.After))
	}
	return texts
}

// grantsFor creates the accounts of this version and of the last release, for these values of --dns-namespace.
func grantsFor(t *testing.T, api *stack.APIServer, lastRelease map[string]chartdoc.Permissions, namespaces ...string) []grant {
	t.Helper()
	released := func(levels ...string) (all []dialect.Right) {
		for _, level := range levels {
			all = append(all, dialect.Right{Rules: lastRelease[level].Cluster})
			for _, namespace := range namespaces {
				all = append(all, dialect.Right{Namespace: namespace, Rules: lastRelease[level].Namespaces[namespace]})
			}
		}
		return all
	}
	newGrant := func(version string, toPlan, toApply []dialect.Right) grant {
		name := version + "-" + strings.Join(namespaces, "-")
		config, err := stack.ConfigFor(accountWith(t, api, name+"-plan", toPlan))
		if err != nil {
			t.Fatal(err)
		}
		return grant{version: version, planner: rollout.Cluster{Name: name, Config: config}, writer: clientWith(t, api, name+"-apply", toApply)}
	}
	return []grant{
		newGrant("current", printedPermissions(t, "Plan", namespaces), printedPermissions(t, "Apply", namespaces)),
		newGrant("last-release", released("plan"), released("plan", "write")),
	}
}

// printedPermissions returns the roles that "corednsconfig rights" prints. It omits those for trial pods, which no dialect may rely on.
func printedPermissions(t *testing.T, mode string, namespaces []string) (all []dialect.Right) {
	t.Helper()
	program, err := stack.Program(t.Context(), "corednsconfig")
	if err != nil {
		t.Fatal(err)
	}
	args := []string{"rights", "--mode=" + mode, "--load-gate=Off"}
	for _, namespace := range namespaces {
		args = append(args, "--dns-namespace="+namespace)
	}
	out, err := exec.CommandContext(t.Context(), program, args...).Output()
	if err != nil {
		t.Fatalf("corednsconfig %q: %v", args, err)
	}
	for document := range strings.SplitSeq(string(out), "---\n") {
		var role rbacv1.Role // objects of other kinds have no rules
		if err := yaml.Unmarshal([]byte(document), &role); err != nil {
			t.Fatal(err)
		}
		if len(role.Rules) > 0 {
			all = append(all, dialect.Right{Namespace: role.Namespace, Rules: role.Rules})
		}
	}
	return all
}

// permissionsOfLastRelease returns by level what the last release printed. Its chart has a generated copy, so it need not be built.
func permissionsOfLastRelease(t *testing.T) (levels map[string]chartdoc.Permissions) {
	t.Helper()
	dir := t.TempDir()
	if err := dist.Checkout(t.Context(), stack.Root(), dist.Last, dir); err != nil {
		t.Fatal(err)
	}
	text, err := os.ReadFile(filepath.Join(dir, "charts", "corednsconfig", "files", "rights.yaml"))
	if err != nil {
		t.Fatal(err)
	}
	if err := yaml.UnmarshalStrict(text, &levels); err != nil {
		t.Fatal(err)
	}
	return levels
}
