package dialect

import (
	"path"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/spokedns/spokedns/corednsconfig/corefile"
)

// Detect finds out how the cluster's DNS can forward additional zones. It is pure. The error is an *[Unsupported].
func Detect(f Facts) (*Dialect, error) {
	if f.HasEKSAutoMode && len(running(f.Pods)) == 0 {
		return nil, unsupported(External, "no pod serves the cluster's DNS, and %s", autoModeAdvice)
	}
	service := f.Service()
	if service == nil {
		return nil, unsupported(NoClusterDNS, "no Service for DNS: there must be %s/%s, or one with label %s=%s in %s, or %s/%s",
			systemNamespace, serviceName, appLabel, clusterDNSApp, systemNamespace, openshiftNamespace, openshiftService)
	}
	if len(service.Spec.Selector) == 0 {
		return nil, unsupported(External, "Service %s/%s selects no pods, so the DNS server is elsewhere", service.Namespace, service.Name)
	}

	d := &Dialect{facts: f}
	if f.HasEKSAutoMode {
		d.warnings = append(d.warnings, "the rules only apply to other nodes, because "+autoModeAdvice)
	}
	d.warnings = append(d.warnings, f.Warnings...)
	d.setNodeLocal()
	if err := d.rejectCloudDNS(); err != nil {
		return nil, err
	}

	pods := running(f.Pods)
	if len(pods) == 0 {
		return nil, unsupported(NoClusterDNS, "no pods behind Service %s/%s", service.Namespace, service.Name)
	}
	server, err := serverOf(f, pods)
	if err != nil {
		return nil, err
	}
	server.Selector = service.Spec.Selector
	server.Addresses = clusterIPs(service)
	d.Cluster = *server
	d.DNSIPs = unique(d.Cluster.Addresses, clusterIPs(f.upstreamService()))
	if d.NodeLocal != nil {
		d.DNSIPs = unique(d.DNSIPs, d.NodeLocal.Addresses)
	}

	if err := d.chooseClusterTarget(); err != nil {
		return nil, err
	}
	d.addNodeLocalTarget()
	return d, nil
}

// unique joins the lists without duplicates.
func unique[T comparable](lists ...[]T) []T {
	var all []T
	for _, value := range slices.Concat(lists...) {
		if !slices.Contains(all, value) {
			all = append(all, value)
		}
	}
	return all
}

// chooseClusterTarget adds the object that configures the cluster DNS to d.targets, and sets d.Kind and d.ClusterDomain.
func (d *Dialect) chooseClusterTarget() error {
	if proc, _ := dnsProcess(d.Cluster.Template); proc.isKubeDNS() {
		return d.chooseStubDomains(proc)
	}
	if mark := d.facts.gkeMark(d.Cluster.Pods[0]); mark != "" {
		return d.chooseGKE(mark)
	}
	if domains := d.Cluster.file.ClusterDomains(); len(domains) > 0 {
		d.ClusterDomain = domains[0]
	}

	cm := d.facts.configMap(d.Cluster.Source.Namespace, d.Cluster.Source.Name)
	custom, hasCustom := d.findCustom()
	switch {
	case d.facts.DNSOperator != nil:
		return d.chooseOpenShift(d.facts.DNSOperator)
	case hasCustom:
		d.Kind = CustomConfigMap
		d.targets = append(d.targets, custom)
	case isEKSAddon(cm, d.Cluster.Source.Key):
		d.Kind = EKSAddon
		d.targets = append(d.targets, &corefileTarget{dialect: d, server: &d.Cluster, how: Report})
	case d.isFromChart(cm):
		d.Kind = HelmChartConfig
		d.targets = append(d.targets, &helmTarget{dialect: d, name: d.facts.HelmChart.GetName(), namespace: d.facts.HelmChart.GetNamespace()})
	case len(reconcilers(configMapRef(cm), cm)) > 0:
		owner := reconcilers(configMapRef(cm), cm)[0]
		return unsupported(Reconciled, "%s is restored by %s (%s), and has no import at top level that a ConfigMap could provide",
			configMapRef(cm), owner.Name, owner.Evidence)
	case cm.Immutable != nil && *cm.Immutable:
		return unsupported(Reconciled, "%s is immutable: another program replaces it at every change", configMapRef(cm))
	default:
		d.Kind = Corefile
		d.targets = append(d.targets, &corefileTarget{dialect: d, server: &d.Cluster, how: Update})
	}
	return nil
}

func (d *Dialect) isFromChart(cm *corev1.ConfigMap) bool {
	return d.facts.HelmChart != nil && cm.Annotations[helmReleaseAnnotation] == d.facts.HelmChart.GetName()
}

func (d *Dialect) chooseStubDomains(proc process) error {
	dir, _ := proc.flag("config-dir")
	domain, _ := proc.flag("domain")
	d.ClusterDomain = strings.Trim(domain, ".")
	for _, m := range proc.mounts() {
		if m.mountPath == path.Clean(dir) && m.isWhole() {
			d.useStubDomains(m.configMap, Reload{Watched: true, Interval: kubeDNSPeriod})
			return nil
		}
	}
	return unsupported(UnknownServer, "kube-dns takes its settings from %s, which is not a ConfigMap", dir)
}

func (d *Dialect) useStubDomains(configMap string, reload Reload) {
	d.Kind = StubDomains
	d.Cluster.Source = Source{d.Cluster.Namespace, configMap, stubDomainsKey}
	d.Cluster.Reload = reload
	d.targets = append(d.targets, &stubTarget{dialect: d, source: d.Cluster.Source})
}

func (d *Dialect) chooseOpenShift(operator *unstructured.Unstructured) error {
	if state, _, _ := unstructured.NestedString(operator.Object, "spec", "managementState"); state == "Unmanaged" {
		return unsupported(
			Unmanaged, "DNS %s has spec.managementState Unmanaged: the operator does not render what is written there",
			operator.GetName(),
		)
	}
	d.Kind = OpenShift
	d.targets = append(d.targets, &openshiftTarget{dialect: d, dns: operator})
	return nil
}

// findCustom finds a ConfigMap to which we can add our own key, because the Corefile imports its keys with a wildcard.
func (d *Dialect) findCustom() (*customTarget, bool) {
	imports := d.Cluster.file.Imports()
	for _, p := range imports {
		isInCorefileItself := p.File == "" // and not in an imported file
		if !p.TopLevel || !isInCorefileItself {
			continue
		}
		file, ok := ownFileFor(p.Pattern)
		if !ok || importedElsewhere(imports, p, file) {
			continue
		}
		if source, ok := d.customSourceOf(file); ok {
			return &customTarget{dialect: d, source: source, file: file}, true
		}
	}
	return nil, false
}

// ownFileFor returns the path under which a pattern would import our file: /custom/spokedns.server for /custom/*.server.
// It returns false unless the pattern has exactly one *, in its last element.
func ownFileFor(pattern string) (string, bool) {
	dir, glob := path.Split(pattern)
	if strings.Count(glob, "*") != 1 || strings.ContainsAny(dir, "*?[") {
		return "", false
	}
	name := strings.Replace(glob, "*", ownKey, 1)
	matched, err := path.Match(glob, name) // not for a glob such as [ab]*.server
	return path.Join(dir, name), err == nil && matched
}

// customSourceOf returns the ConfigMap and the new key that would appear as this file in the pods. The ConfigMap must be mounted
// with all its keys, and must not be that of the Corefile.
func (d *Dialect) customSourceOf(file string) (Source, bool) {
	proc, _ := dnsProcess(d.Cluster.Template)
	for _, m := range proc.mounts() {
		if !m.isWhole() || m.configMap == d.Cluster.Source.Name {
			continue
		}
		if key, ok := m.key(file); ok && key == path.Base(file) {
			return Source{Namespace: d.Cluster.Namespace, Name: m.configMap, Key: key}, true
		}
	}
	return Source{}, false
}

// ownKey replaces the wildcard of the import in the name of our key.
const ownKey = "spokedns"

// importedElsewhere reports whether another import, for example in a server block, also includes the file.
func importedElsewhere(imports []corefile.ImportPattern, chosen corefile.ImportPattern, name string) bool {
	return slices.ContainsFunc(imports, func(p corefile.ImportPattern) bool {
		if p == chosen {
			return false
		}
		matched, err := path.Match(p.Pattern, name)
		return matched || err != nil
	})
}
