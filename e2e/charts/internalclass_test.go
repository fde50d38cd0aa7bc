package charts_test

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"
)

// ofInternalClass is the name in testdata/examples/objects.yaml whose Ingress has the class nginx-internal.
const ofInternalClass = "payroll"

// The expected answers of the files in charts/spokedns/examples must not accept a leak.
func TestNoExampleFilePublishesTheInternalClass(t *testing.T) {
	for file, e := range expectedAnswers() {
		checkInternalClass(t, file, readFile(t, exampleFile(file)), e.want)
	}
}

func TestNoPagePublishesTheInternalClass(t *testing.T) {
	planned := 0
	tunnel := strings.Replace(readFile(t, exampleFile("dynamic-dns")), "customIP: wan", "customIP: my-tunnel.example.net", 1)
	for _, sn := range append(snippets(t), snippet{page: "/docs/wan-ip.md with a tunnel", chart: "spokedns", text: tunnel}) {
		chart, _, _ := strings.Cut(sn.chart, " ")
		if chart != "spokedns" && sn.chart != "webhook" {
			continue
		}
		t.Run(sn.page, func(t *testing.T) {
			text, err := manifest(t, chartDir(t, chart), sn.valuesFiles(t))
			if err != nil {
				t.Fatal(err)
			}
			r := parsed(t, text)
			hasViews := func(c *corev1.ConfigMap) bool { return c.Name == "edge-webhook" }
			if !slices.ContainsFunc(all[corev1.ConfigMap](r, "ConfigMap"), hasViews) {
				return
			}
			got, _ := planAnswers(t, "example.org", objectsIn(r, "examples", "example.org"), "--like="+yamlFile(t, text))
			checkInternalClass(t, "the values", sn.text, got)
			planned++
		})
	}
	if planned == 0 {
		t.Error("no values were planned")
	}
}

// checkInternalClass rejects an answer for the internal class in a view that is not meant for internal clients. Only beside a fixed address
// as customIP, that class keeps its own address.
func checkInternalClass(t *testing.T, name, values string, got views) {
	t.Helper()
	type shortForm struct {
		CustomIP any // a text, or a list
		Backend  map[string]any
	}
	var given struct {
		shortForm
		Webhook *shortForm
	}
	if err := yaml.Unmarshal([]byte(values), &given); err != nil {
		t.Fatal(err)
	}
	if given.Webhook == nil {
		given.Webhook = &given.shortForm
	}
	_, isOwnServer := given.Webhook.Backend["coredns"]
	_, notAnAddress := netip.ParseAddr(fmt.Sprint(given.Webhook.CustomIP))
	for view, names := range got {
		answer := names[ofInternalClass]
		isInternal := view == "internal" || view == "default" && isOwnServer
		keepsOwnAddress := notAnAddress == nil && answer == ownAddresses()[ofInternalClass]
		if answer != "" && !isInternal && !keepsOwnAddress {
			t.Errorf("%s: the view %s answers %s for the class nginx-internal", name, view, answer)
		}
	}
}
