package charts_test

import (
	"slices"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	rbacv1 "k8s.io/api/rbac/v1"
)

// replicas=2 is enough to get leader election, a PodDisruptionBudget and a spread across nodes.
func TestTwoReplicasElectAWriter(t *testing.T) {
	const least, name = "testdata/webhook/least.yaml", "edge-webhook"
	dir := chartDir(t, "webhook")
	two := render(t, dir, least, "--set", "replicas=2")
	d := get[appsv1.Deployment](two, "Deployment", name).Spec
	if *d.Replicas != 2 || d.Strategy.Type == appsv1.RecreateDeploymentStrategyType {
		t.Errorf("%d replicas, replaced by %q", *d.Replicas, d.Strategy.Type)
	}
	if !slices.Contains(d.Template.Spec.InitContainers[0].Args, "--lease="+name) {
		t.Error("the webhook has no --lease: both would write")
	}
	if spread := d.Template.Spec.TopologySpreadConstraints; len(spread) != 1 || spread[0].TopologyKey != "kubernetes.io/hostname" {
		t.Errorf("both may be on one node: %v", spread)
	}
	if budget := get[policyv1.PodDisruptionBudget](two, "PodDisruptionBudget", name); budget.Spec.MaxUnavailable.IntValue() != 1 {
		t.Errorf("maxUnavailable is %v", budget.Spec.MaxUnavailable)
	}
	rules := get[rbacv1.Role](two, "Role", name+"-lease").Rules
	i := slices.IndexFunc(rules, func(r rbacv1.PolicyRule) bool { return slices.Contains(r.Verbs, "update") })
	if i < 0 || !slices.Equal(rules[i].ResourceNames, []string{name}) {
		t.Errorf("want permission to update only this Lease: %v", rules)
	}

	one := render(t, dir, least)
	if d := get[appsv1.Deployment](one, "Deployment", name).Spec; *d.Replicas != 1 || len(d.Template.Spec.TopologySpreadConstraints) > 0 {
		t.Errorf("%d replicas, spread by %v", *d.Replicas, d.Template.Spec.TopologySpreadConstraints)
	}
	if budgets := all[policyv1.PodDisruptionBudget](one, "PodDisruptionBudget"); len(budgets) > 0 {
		t.Errorf("a single replica has a PodDisruptionBudget by default: %v", budgets)
	}
}

// A new pod that cannot start must not replace a working one. The old pod stops first only if both need the same volume, if there is no
// Lease, or during a drain.
func TestANewPodIsReadyBeforeTheOldOneEnds(t *testing.T) {
	const name = "edge-webhook"
	claim := `extraVolumes=[{"name":"zones","persistentVolumeClaim":{"claimName":"zones"}}]`
	for _, c := range []struct {
		values string
		set    []string
		want   appsv1.DeploymentStrategyType
	}{
		{"least", nil, appsv1.RollingUpdateDeploymentStrategyType},
		{"providers", nil, appsv1.RollingUpdateDeploymentStrategyType},
		{"least", []string{"--set-json", claim, "--set", "replicas=2"}, appsv1.RollingUpdateDeploymentStrategyType},
		{"least", []string{"--set-json", claim}, appsv1.RecreateDeploymentStrategyType},
		{"least", []string{"--set", "config.kubernetes.enabled=false"}, appsv1.RecreateDeploymentStrategyType}, // there is no Lease
		{"least", []string{"--set", "drain=true", "--set", "replicas=2"}, appsv1.RecreateDeploymentStrategyType},
	} {
		r := render(t, chartDir(t, "webhook"), "testdata/webhook/"+c.values+".yaml", c.set...)
		d := get[appsv1.Deployment](r, "Deployment", name).Spec
		webhook := container(t, d.Template.Spec, "webhook")
		elects := slices.Contains(webhook.Args, "--lease="+name)
		wantElection := c.want == appsv1.RollingUpdateDeploymentStrategyType
		if d.Strategy.Type != c.want || elects != wantElection {
			t.Errorf("%s %v: %s, elects %t; must be %s", c.values, c.set, d.Strategy.Type, elects, c.want)
		}
		if !slices.Contains(webhook.Env, corev1.EnvVar{Name: "STATE_LEASE", Value: name}) {
			t.Errorf("%s %v: a restart forgets which deletions are blocked", c.values, c.set)
		}
	}
}

// Two pods with hostNetwork cannot share a node, because both need its ports.
func TestHostNetworkNeedsOnlyOneNode(t *testing.T) {
	for _, chart := range []string{"ipcontroller", "zonecontroller"} {
		for set, want := range map[string]int32{"hostNetwork=false": 2, "hostNetwork=true": 1, "hostNetwork=true,replicas=3": 3} {
			r := render(t, chartDir(t, chart), "testdata/"+chart+"/least.yaml", "--set", set)
			d := get[appsv1.Deployment](r, "Deployment", "edge-"+chart).Spec
			update := d.Strategy.RollingUpdate
			stopsFirst := update != nil && update.MaxSurge.String() == "0" && update.MaxUnavailable.String() == "1"
			if *d.Replicas != want || stopsFirst != d.Template.Spec.HostNetwork {
				t.Errorf("%s with %s: got %d replicas and the strategy %v, want %d", chart, set, *d.Replicas, d.Strategy, want)
			}
		}
	}
}

// Both programs have the same default port, which other programs on a node often use, too.
func TestThePortOfAPodWithHostNetworkCanBeChanged(t *testing.T) {
	for _, chart := range []string{"ipcontroller", "zonecontroller"} {
		r := render(t, chartDir(t, chart), "testdata/"+chart+"/full.yaml", "--set", "hostNetwork=true,port=8090")
		c := container(t, all[appsv1.Deployment](r, "Deployment")[0].Spec.Template.Spec, chart)
		if !slices.Contains(c.Args, "--listen=:8090") || c.Ports[0].ContainerPort != 8090 {
			t.Errorf("%s: got the arguments %q and the ports %v", chart, c.Args, c.Ports)
		}
		for _, pod := range pods(r) {
			expectIngressToExistingPorts(r, pod)
		}
	}
}
