package controller_test

import (
	"errors"
	"maps"
	"os"
	"path"
	"strings"
	"testing"

	valuesutil "helm.sh/helm/v4/pkg/chart/common/util"
	"sigs.k8s.io/yaml"

	"github.com/spokedns/spokedns/internal/edittest"
)

// What exists outside of the release. The simulation only compares these texts, and sends nothing to the addresses.
const (
	centralDNSAddress = "192.0.2.53"
	centralEtcdURL    = "https://192.0.2.54:2379"
	imageRegistry     = "registry.example.org/spokedns/"
	caSecret          = "dns-central-dns-ca"
)

// furtherJoinValues are the values of joining that the example leaves at their defaults.
const furtherJoinValues = `
centralDNS:
  landscape:
    path: /skydns
    zones: [openmcp.cluster, fleet.example]
    clusters: [{name: listed}]
    sharedZones: [shared.openmcp.cluster]
    removedZones: [former.example]
corednsconfig:
  secretsNamespace: kubeconfigs
  lease: spokedns-corednsconfig
  joinConfigMap: dns-central-dns
  joinCASecret: dns-central-dns-ca
  joinForwarding:
    mode: Apply
    orphanAfter: 2m
    clusterSelector:
      matchLabels: {stage: production}
      matchExpressions: [{key: region, operator: In, values: [europe, america]}]
  joinValues:
    replicas: 2
    image: {repository: registry.example.org/spokedns/webhook}
`

// workingValues returns the values of the example landscape-center with the source of openMCP, overridden by further ones.
func workingValues(t *testing.T, name, further string) edittest.Object {
	t.Helper()
	text, err := os.ReadFile(path.Join(chartsDir, "spokedns/examples/landscape-center.yaml"))
	var example, overrides map[string]any
	if err := errors.Join(err, yaml.Unmarshal(text, &example), yaml.Unmarshal([]byte(further), &overrides)); err != nil {
		t.Fatal(err)
	}
	example["corednsconfig"].(map[string]any)["sources"] = []any{"Kubeconfig", "OpenMCP"}
	return edittest.Object{Kind: "values", Name: name, Fields: valuesutil.CoalesceTables(overrides, example)}
}

// addLandscape adds the center's own cluster, two of openMCP, and three whose kubeconfigs are in a namespace.
func (w *fixture) addLandscape(namespace string) {
	w.addCluster("local").applyTime = 3 * callTime
	kubeconfig := "kubeconfig/" + namespace
	ids := []string{kubeconfig + "/c000", kubeconfig + "/c001", "openmcp/team/c002", "openmcp/team/c003", kubeconfig + "/c004"}
	for i, labels := range labelsOfClusters() {
		s := w.addCluster(ids[i])
		s.applyTime = 3 * callTime
		maps.Copy(s.Labels, labels)
	}
}

func TestEveryValueOfJoiningIsEdited(t *testing.T) {
	isEdited := map[string]bool{}
	for _, edit := range edittest.Generate(edittest.Setup{workingValues(t, "extended", furtherJoinValues)}, 1) {
		isEdited[edit.Path] = true
	}
	for key := range loadChart(t, "corednsconfig").Values {
		if strings.HasPrefix(key, "join") && !isEdited["corednsconfig."+key] {
			t.Errorf("add corednsconfig.%s to furtherJoinValues", key)
		}
	}
	for key := range loadChart(t, "central-dns").Values["landscape"].(map[string]any) {
		if !isEdited["centralDNS.landscape."+key] {
			t.Errorf("add centralDNS.landscape.%s to furtherJoinValues", key)
		}
	}
}
