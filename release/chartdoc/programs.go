package chartdoc

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	rbacv1 "k8s.io/api/rbac/v1"
	"sigs.k8s.io/yaml"

	"github.com/spokedns/spokedns/internal/source"
	"github.com/spokedns/spokedns/internal/startup"
	"github.com/spokedns/spokedns/webhook/view/problem"
)

// Permissions are the RBAC rules that corednsconfig needs for the DNS of its own cluster.
type Permissions struct {
	Cluster    []rbacv1.PolicyRule            `json:"cluster,omitempty"`
	Namespaces map[string][]rbacv1.PolicyRule `json:"namespaces"`
}

// Forwarding returns the generated files of the chart corednsconfig, as content by path: the DNSForwarding CRD, and the RBAC rules that
// "corednsconfig rights" prints.
func Forwarding(ctx context.Context, root string) (map[string]string, error) {
	crd, err := os.ReadFile(filepath.Join(root, "corednsconfig", "api", "v1alpha1", "dns.spokedns.io_dnsforwardings.yaml"))
	if err != nil {
		return nil, err
	}

	permissions, err := permissionsByLevel(ctx, root)
	if err != nil {
		return nil, err
	}
	text, err := yaml.Marshal(permissions)
	if err != nil {
		return nil, err
	}
	// The header describes the three levels: plan, write and trial.
	const header = "# What \"corednsconfig rights\" prints: to plan, besides to write, besides to try it in a pod before.\n"
	dir := filepath.Join(root, "charts", "corednsconfig")
	return map[string]string{
		filepath.Join(dir, "crds", "dnsforwardings.yaml"): string(crd),
		filepath.Join(dir, "files", "rights.yaml"):        header + string(text),
	}, nil
}

// permissionsByLevel returns corednsconfig's rules for three levels of access. Each lists only what it adds to the levels before it.
func permissionsByLevel(ctx context.Context, root string) (map[string]Permissions, error) {
	permissions := map[string]Permissions{}
	seen := map[string]bool{}
	for _, level := range []struct{ name, flag string }{
		{"plan", "--mode=Plan"},      // only plans a configuration
		{"write", "--load-gate=Off"}, // also writes it, but without the load gate, which is a trial in a pod
		{"trial", "--mode=Apply"},    // also runs that trial, because the load gate is on by default
	} {
		roles, err := printedRoles(ctx, root, "corednsconfig", level.flag, "--dns-namespace=kube-system", "--dns-namespace=openshift-dns")
		if err != nil {
			return nil, err
		}
		added := Permissions{Namespaces: map[string][]rbacv1.PolicyRule{}}
		for _, role := range roles {
			rules := slices.DeleteFunc(role.Rules, func(r rbacv1.PolicyRule) bool { return seen[role.Namespace+r.String()] })
			for _, r := range rules {
				seen[role.Namespace+r.String()] = true
			}
			switch role.Kind {
			case "ClusterRole":
				added.Cluster = rules
			case "Role":
				added.Namespaces[role.Namespace] = rules
			}
		}
		permissions[level.name] = added
	}
	return permissions, nil
}

// printedRoles runs a program's command "rights" and decodes all objects as roles. Objects of other kinds have no rules.
func printedRoles(ctx context.Context, root, program string, args ...string) (out []rbacv1.ClusterRole, err error) {
	cmd := exec.CommandContext(ctx, "go", append([]string{"run", "./" + program, "rights"}, args...)...)
	cmd.Dir = root
	printed, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("%s rights: %w", program, err)
	}
	for _, document := range bytes.Split(printed, []byte("---\n")) {
		var role rbacv1.ClusterRole
		if err := yaml.Unmarshal(document, &role); err != nil {
			return nil, err
		}
		out = append(out, role)
	}
	return out, nil
}

// ZonePermissions are the RBAC rules that zonecontroller needs.
type ZonePermissions struct {
	Cluster []rbacv1.PolicyRule `json:"cluster"` // in all namespaces
	Own     []rbacv1.PolicyRule `json:"own"`     // in the controller's namespace
	Keys    []rbacv1.PolicyRule `json:"keys"`    // in the namespaces with the servers' keys
}

// Zones returns the generated files of the chart zonecontroller, as content by path: its CRDs, and the RBAC rules that "zonecontroller
// rights" prints.
func Zones(ctx context.Context, root string) (map[string]string, error) {
	dir := filepath.Join(root, "charts", "zonecontroller")
	out := map[string]string{}
	definitions, err := filepath.Glob(filepath.Join(root, "zonecontroller", "api", "v1alpha1", "*.yaml"))
	if err != nil {
		return nil, err
	}
	for _, path := range definitions {
		definition, err := os.ReadFile(path)
		if err != nil {
			return nil, err
		}
		out[filepath.Join(dir, "crds", strings.TrimPrefix(filepath.Base(path), "dns.spokedns.io_"))] = string(definition)
	}

	// The namespaces "own" and "keys" are placeholders, by which the printed Roles are told apart.
	roles, err := printedRoles(ctx, root, "zonecontroller", "--namespace=own", "--server-namespace=keys")
	if err != nil {
		return nil, err
	}
	var permissions ZonePermissions
	for _, role := range roles {
		switch {
		case role.Kind == "ClusterRole" && role.Namespace == "":
			permissions.Cluster = role.Rules
		case role.Kind == "Role" && role.Namespace == "own":
			permissions.Own = role.Rules
		case role.Kind == "Role" && role.Namespace == "keys":
			permissions.Keys = role.Rules
		}
	}
	text, err := yaml.Marshal(permissions)
	out[filepath.Join(dir, "files", "rights.yaml")] = "# What \"zonecontroller rights\" prints, by namespace.\n" + string(text)
	return out, err
}

// FromPrograms returns the chart files that are generated from the programs at root, as content by path.
func FromPrograms(ctx context.Context, root string) (map[string]string, error) {
	files, err := Forwarding(ctx, root)
	if err != nil {
		return nil, err
	}
	if files[filepath.Join(root, "charts", "webhook", "files", "sources.yaml")], err = sourcesTable(); err != nil {
		return nil, err
	}
	if files[filepath.Join(root, "charts", "webhook", "files", "startup.yaml")], err = startupTable(); err != nil {
		return nil, err
	}
	if files[filepath.Join(root, "charts", "webhook", "files", "problems.yaml")], err = problemsTable(); err != nil {
		return nil, err
	}
	zones, err := Zones(ctx, root)
	maps.Copy(files, zones)
	return files, err
}

// sourcesTable returns the sources of external-dns by name, as YAML.
func sourcesTable() (string, error) {
	byName := map[string]source.Source{}
	for _, s := range source.All() {
		byName[s.Name] = s
	}
	text, err := yaml.Marshal(byName)
	return "# The kinds and resources of each source. \"make generate\" writes this file from internal/source.\n" + string(text), err
}

// startupTable returns the webhook's settings that need a new pod, as YAML.
func startupTable() (string, error) {
	text, err := yaml.Marshal(startup.All())
	return "# The settings that need a new pod. \"make generate\" writes this file from internal/startup.\n" + string(text), err
}

// problemsTable returns the kinds of problems that each alert selects, as YAML.
func problemsTable() (string, error) {
	byAlert := map[string]string{}
	for _, kind := range problem.Kinds() {
		if alert := kind.Definition().Alert; alert != "" {
			byAlert[alert] = strings.TrimPrefix(byAlert[alert]+"|"+string(kind), "|")
		}
	}
	text, err := yaml.Marshal(byAlert)
	return "# The kinds of problems of each alert. \"make generate\" writes this file from webhook/view/problem.\n" + string(text), err
}
