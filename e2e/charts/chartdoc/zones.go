package chartdoc

import (
	"context"
	"maps"
	"os"
	"path/filepath"
	"strings"

	rbacv1 "k8s.io/api/rbac/v1"
	"sigs.k8s.io/yaml"
)

// ZonePermissions are the RBAC rules that zonecontroller needs.
type ZonePermissions struct {
	Cluster []rbacv1.PolicyRule `json:"cluster"` // on the objects
	Own     []rbacv1.PolicyRule `json:"own"`     // in its own namespace
	Keys    []rbacv1.PolicyRule `json:"keys"`    // where servers' keys are
}

// Zones returns the generated files of the chart zonecontroller, as content by path: its CRDs, and the RBAC rules that "zonecontroller
// rights" prints.
func Zones(ctx context.Context, root string) (map[string]string, error) {
	dir, out := filepath.Join(root, "charts", "zonecontroller"), map[string]string{}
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
	roles, err := printedRoles(ctx, root, "zonecontroller", "--namespace=own", "--server-namespace=keys")
	if err != nil {
		return nil, err
	}
	var permissions ZonePermissions
	for _, role := range roles {
		switch role.Kind + role.Namespace {
		case "ClusterRole":
			permissions.Cluster = role.Rules
		case "Roleown":
			permissions.Own = role.Rules
		case "Rolekeys":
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
	zones, err := Zones(ctx, root)
	maps.Copy(files, zones)
	return files, err
}
