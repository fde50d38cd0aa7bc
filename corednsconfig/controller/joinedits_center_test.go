package controller_test

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"

	"github.com/spokedns/spokedns/corednsconfig/api/v1alpha1"
	"github.com/spokedns/spokedns/corednsconfig/central"
	"github.com/spokedns/spokedns/internal/edittest"
)

// center is what a release of the chart spokedns means to the simulated fleet.
type center struct {
	specs    map[string]v1alpha1.DNSForwardingSpec
	args     []string // of corednsconfig; nil if it is not installed
	canStart bool     // the image and the files of corednsconfig's pods are usable
	served   []string // what the clusters get from the central DNS, as "zone>address"
}

// renderCenter returns an error if Helm or the API server refuses the values.
func renderCenter(t *testing.T, values map[string]any) (center, error) {
	objects, err := renderUpgrade(t, values)
	if err != nil {
		return center{}, err
	}
	c := center{served: zonesServedBy(t, objects)}
	var fields map[string]any
	if objects.decode(t, "DNSForwarding/landscape", &fields) {
		var isValid bool
		if c.specs, isValid = admitted(edittest.Setup{{Name: "landscape", Fields: fields}}); !isValid {
			return center{}, errors.New("the API server rejects the DNSForwarding")
		}
		install := &c.specs["landscape"].ExternalDNS.Installs[0]
		install.Values.Raw = valuesForFakeHelm(install.Values.Raw)
	}
	var deployment appsv1.Deployment
	if objects.decode(t, "Deployment/dns-corednsconfig", &deployment) {
		pod := deployment.Spec.Template.Spec
		c.args, c.canStart = pod.Containers[0].Args, canStart(t, pod, objects)
	}
	return c, nil
}

// valuesForFakeHelm reduces the values of a release to the one that the fake reads. With a wrong image or etcd, no pod becomes ready.
func valuesForFakeHelm(values []byte) []byte {
	if !bytes.Contains(values, []byte(`"`+imageRegistry+`webhook"`)) || !bytes.Contains(values, []byte(centralEtcdURL)) {
		return fmt.Appendf(nil, `{"a": %q}`, crashing)
	}
	return fmt.Appendf(nil, `{"a": "%.4x"}`, sha256.Sum256(values))
}

func zonesServedBy(t *testing.T, objects manifests) []string {
	served := []string{} // nil would mean all zones
	var service corev1.Service
	if !objects.decode(t, "Service/dns-central-dns", &service) {
		return served
	}
	if address := service.Spec.LoadBalancerIP; address != "" && address != centralDNSAddress { // without one, it keeps its address
		return served
	}
	var config struct{ Landscape struct{ Zones []string } }
	if err := yaml.Unmarshal(centralConfig(t, objects, "dns-central-dns"), &config); err != nil {
		t.Fatal(err)
	}
	for _, name := range config.Landscape.Zones {
		served = append(served, name+">"+centralDNSAddress)
	}
	return served
}

func centralConfig(t *testing.T, objects manifests, name string) []byte {
	var configMap corev1.ConfigMap
	objects.decode(t, "ConfigMap/"+name, &configMap)
	return []byte(configMap.Data["central.yaml"])
}

func canStart(t *testing.T, pod corev1.PodSpec, objects manifests) bool {
	for _, v := range pod.Volumes {
		if v.Secret != nil && !*v.Secret.Optional && v.Secret.SecretName != caSecret {
			return false
		}
		if v.ConfigMap != nil && !*v.ConfigMap.Optional {
			if _, err := central.Parse(centralConfig(t, objects, v.ConfigMap.Name)); err != nil {
				t.Log("corednsconfig does not start:", err)
				return false
			}
		}
	}
	return strings.HasPrefix(pod.Containers[0].Image, imageRegistry)
}

// flag returns the value of an argument of corednsconfig, or "".
func (c center) flag(name string) string {
	for _, arg := range c.args {
		if value, found := strings.CutPrefix(arg, name+"="); found {
			return value
		}
	}
	return ""
}

func (c center) secretsNamespace() string { return cmp.Or(c.flag("--secrets-namespace"), "dns") }

func (c center) lists(s *spoke) bool {
	return slices.Contains(c.args, "--source="+string(s.Source)) && (s.Source != v1alpha1.Kubeconfig || s.Namespace == c.secretsNamespace())
}

// upgradeTime is long enough for all rollouts, and for the end of the chart's orphanAfter.
const upgradeTime = rolloutTime + 5*time.Minute

// upgrade applies a release, and waits. If its corednsconfig cannot start, the former one continues.
func (w *editedFleet) upgrade(c center) {
	w.stop()
	w.served = c.served
	if c.canStart {
		w.useArguments(c)
	}
	w.store.sync(c.specs) // like Helm, it does not create an object again that is still being deleted
	if c.args != nil {
		w.restart()
	}
	w.watch(upgradeTime)
}

// useArguments sets which clusters the next controller lists, and whether it can end their membership.
func (w *editedFleet) useArguments(c center) {
	all := w.allClusters()
	clear(w.clusters)
	w.unlisted, w.central = nil, nil
	for _, s := range all {
		if c.lists(s) {
			w.clusters[s.ID] = s
		} else {
			w.unlisted = append(w.unlisted, s)
		}
	}
	if c.flag("--central-config") != "" {
		w.central = w.helm
	}
}
