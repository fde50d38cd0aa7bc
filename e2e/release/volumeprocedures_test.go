package release_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/spokedns/spokedns/e2e/release"
)

// addExpandableVolumes adds a default StorageClass whose claims can be enlarged. The cluster has no driver that would resize the volumes.
func (h *suite) addExpandableVolumes() {
	manifests := []string{`apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: expandable, annotations: {storageclass.kubernetes.io/is-default-class: "true"}}
provisioner: kubernetes.io/no-provisioner
allowVolumeExpansion: true`}
	const volumes = 20 // enough for all procedures
	for i := range volumes {
		name := fmt.Sprintf("expandable-%d", i)
		dir := filepath.Join(h.Cluster.Dir, "volumes", name)
		h.must(os.Mkdir(dir, 0o755))
		manifests = append(manifests, fmt.Sprintf(`apiVersion: v1
kind: PersistentVolume
metadata: {name: %s}
spec:
  capacity: {storage: 8Gi}
  accessModes: [ReadWriteOnce]
  storageClassName: expandable
  local: {path: %q}
  nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: Exists}]}]}}`, name, dir))
	}
	h.must(h.Apply(h.Context(), strings.Join(manifests, "\n---\n")))
}

// enlargeClaims enlarges the volume claims of a release, and checks that an upgrade with the new size works and keeps them.
func (t *terminal) enlargeClaims(name, chart, storagePath string) {
	claims := strings.Fields(t.kubectlInNamespace("get", "pvc", "--selector=app.kubernetes.io/instance="+name, "--output=name"))
	t.kubectlInNamespace(append([]string{"patch", `--patch={"spec":{"resources":{"requests":{"storage":"16Gi"}}}}`}, claims...)...)
	t.run(fmt.Sprintf("helm upgrade %s %s -n dns --reuse-values --set %s.resources.requests.storage=16Gi --wait", name, chart, storagePath))
	t.await("jsonpath={.spec.resources.requests.storage}=16Gi", claims...)
}

func (h *suite) enlargesEtcdVolumes() {
	t := h.newTerminal(release.Center)
	t.enlargeClaims(release.Release, h.Package.Dir, "centralDNS.etcd.storage")
}

func (z *zoneTest) enlargesVolumes() {
	client := z.startQuerying(z.server, z.www)
	defer client.stopAndExpectNoFailures()
	z.enlargeClaims("bind", "charts/nameserver", "storage")
	z.publish("after")
}
