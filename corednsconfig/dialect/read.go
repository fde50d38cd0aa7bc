package dialect

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// Read reads the objects that configure a cluster's DNS, with the permissions of [ReadRights]. Missing objects and
// resource types are no errors. A missing permission is a *[Forbidden]. Only the namespaces of cluster DNS are listed, and
// neither ConfigMaps nor Secrets.
//
// The reader should not have a cache, which would list and watch objects that are only read by name here.
func Read(ctx context.Context, r client.Reader) (Facts, error) {
	rd := &reader{ctx: ctx, Reader: r}
	var f Facts
	// On OpenShift, we may have no role in kube-system.
	systemErr := rd.tolerateForbidden(func() { f.Services = rd.services(systemNamespace) })
	// Without OpenShift, we have no role in its namespace. Listing Services there would be forbidden, so the namespace is checked first.
	if f.Service() == nil && rd.namespaceExists(openshiftNamespace) {
		f.Services = append(f.Services, rd.services(openshiftNamespace)...)
	}
	f.HasEKSAutoMode = rd.hasEKSAutoMode()
	service := f.Service()
	if rd.err != nil && !apierrors.IsForbidden(rd.err) {
		return f, rd.err
	}
	if service == nil {
		return f, cmp.Or(systemErr, rd.err)
	}

	f.Pods = rd.pods(service.Namespace, service.Spec.Selector)
	addCachePods := func() { f.NodeLocalPods = rd.nodeCachePods() }
	if systemErr == nil {
		addCachePods()
	} else if err := rd.tolerateForbidden(addCachePods); err != nil {
		f.Warnings = append(f.Warnings, fmt.Sprintf("a DNS cache on the nodes would not get the zones: %v", err))
	}
	const ofClusterDNS, ofNodeCache = false, true
	rd.addConfigMaps(&f, f.Pods, ofClusterDNS)
	rd.addConfigMaps(&f, f.NodeLocalPods, ofNodeCache)

	if service.Namespace == openshiftNamespace {
		f.DNSOperator = rd.object(dnsKind(), "", "default", "dnses")
	}
	if release := releaseOfCorefile(f); release != "" {
		rd.addHelmObjects(&f, service.Namespace, release)
	}
	return f, rd.err
}

// releaseOfCorefile returns the Helm release that has installed the Corefile of the cluster DNS, if the zones have to be added to that
// Corefile. Otherwise it returns "". No other release affects the dialect, and no role can list the names of all releases in advance.
func releaseOfCorefile(f Facts) string {
	server, err := serverOf(f, running(f.Pods))
	if err != nil || server == nil { // Detect reports both cases
		return ""
	}
	cm := f.configMap(server.Source.Namespace, server.Source.Name)
	if _, hasCustom := (&Dialect{Cluster: *server}).findCustom(); hasCustom || cm == nil {
		return ""
	}
	return cm.Annotations[helmReleaseAnnotation]
}

// podPage is the page size of lists. A cache on the nodes has a pod on each of them.
const podPage = 250

const helmReleaseAnnotation = "meta.helm.sh/release-name"

func dnsKind() schema.GroupVersionKind {
	return schema.GroupVersionKind{Group: "operator.openshift.io", Version: "v1", Kind: "DNS"}
}

func helmChartKind() schema.GroupVersionKind {
	return schema.GroupVersionKind{Group: "helm.cattle.io", Version: "v1", Kind: "HelmChart"}
}

func helmChartConfigKind() schema.GroupVersionKind {
	return schema.GroupVersionKind{Group: "helm.cattle.io", Version: "v1", Kind: "HelmChartConfig"}
}

// Forbidden is the error for a missing permission.
type Forbidden struct {
	// Right is the missing permission.
	Right Right
	// Err is the response of the API server.
	Err error
}

func (f *Forbidden) Error() string {
	r := f.Right.Rules[0]
	where := "in the cluster"
	if f.Right.Namespace != "" {
		where = "in namespace " + f.Right.Namespace
	}
	resource := r.Resources[0]
	if r.APIGroups[0] != "" {
		resource += "." + r.APIGroups[0]
	}
	if len(r.ResourceNames) > 0 {
		resource += " " + r.ResourceNames[0]
	}
	return fmt.Sprintf("the permission to %s %s %s is missing: %v", strings.Join(r.Verbs, ", "), resource, where, f.Err)
}

func (f *Forbidden) Unwrap() error { return f.Err }

// reader reads objects until the first error. It stores that error in err, and later calls do nothing.
type reader struct {
	client.Reader
	ctx context.Context
	err error
}

func (r *reader) namespaceExists(name string) bool {
	return r.get(&corev1.Namespace{}, "", name, corev1.GroupName, "namespaces")
}

// tolerateForbidden calls read. If read lacks a permission, that error is returned instead of stored, so that reading continues.
func (r *reader) tolerateForbidden(read func()) (forbidden error) {
	hadFailed := r.err != nil
	read()
	if !hadFailed && apierrors.IsForbidden(r.err) {
		forbidden, r.err = r.err, nil
	}
	return forbidden
}

// addHelmObjects adds the HelmChart of a release and its HelmChartConfig to f. The roles only cover the release of RKE2. For another
// release, a missing permission to get the HelmChart is noted in f, and not an error.
func (r *reader) addHelmObjects(f *Facts, namespace, release string) {
	addChart := func() { f.HelmChart = r.object(helmChartKind(), namespace, release, "helmcharts") }
	if release == rke2Chart {
		addChart()
	} else if r.tolerateForbidden(addChart) != nil {
		f.Warnings = append(f.Warnings, fmt.Sprintf("the permission to get HelmChart %s/%s is missing, so the Corefile is edited directly. "+
			"If that HelmChart exists, grant this permission, and those to get, create, patch, update and delete its HelmChartConfig",
			namespace, release))
	}
	if f.HelmChart != nil {
		f.HelmChartConfig = r.object(helmChartConfigKind(), namespace, release, "helmchartconfigs")
	}
}

// services returns the Services that may be the cluster's DNS.
func (r *reader) services(namespace string) []corev1.Service {
	var list corev1.ServiceList
	r.list(&list, "services", client.InNamespace(namespace))
	return slices.DeleteFunc(list.Items, func(s corev1.Service) bool {
		return s.Name != serviceName && s.Name != openshiftService && s.Labels[appLabel] != clusterDNSApp
	})
}

func (r *reader) pods(namespace string, selector map[string]string) []corev1.Pod {
	if len(selector) == 0 {
		return nil
	}
	var pods []corev1.Pod
	next := ""
	for {
		var list corev1.PodList
		r.list(&list, "pods", client.InNamespace(namespace), client.MatchingLabels(selector), client.Limit(podPage), client.Continue(next))
		for _, p := range list.Items {
			// These fields are half of the pod's size, and not used.
			p.ManagedFields, p.Annotations = nil, nil
			pods = append(pods, p)
		}
		next = list.Continue
		if next == "" || r.err != nil {
			return pods
		}
	}
}

// addConfigMaps adds the ConfigMaps that the pods mount to f. Some distributions add a hash to the name of the node-local cache's
// ConfigMap, so that no role can contain it. Such a ConfigMap is listed as hidden, and not an error.
func (r *reader) addConfigMaps(f *Facts, pods []corev1.Pod, nodeLocal bool) {
	seen := map[string]bool{}
	for _, p := range pods {
		for _, name := range mountedConfigMaps(p) {
			full := p.Namespace + "/" + name
			if seen[full] || f.configMap(p.Namespace, name) != nil {
				continue
			}
			seen[full] = true
			add := func() {
				var m corev1.ConfigMap
				if r.get(&m, p.Namespace, name, corev1.GroupName, "configmaps") {
					f.ConfigMaps = append(f.ConfigMaps, m)
				}
			}
			if isRequired := !nodeLocal || slices.Contains(knownConfigMaps(), name); isRequired {
				add()
			} else if r.tolerateForbidden(add) != nil {
				f.Hidden = append(f.Hidden, full)
			}
		}
	}
}

func (r *reader) object(kind schema.GroupVersionKind, namespace, name, resource string) *unstructured.Unstructured {
	var u unstructured.Unstructured
	u.SetGroupVersionKind(kind)
	if !r.get(&u, namespace, name, kind.Group, resource) {
		return nil
	}
	return &u
}

// get reads an object into o, and reports whether it was found. group and resource name the permission in errors.
func (r *reader) get(o client.Object, namespace, name, group, resource string) bool {
	if r.err != nil {
		return false
	}
	err := r.Get(r.ctx, client.ObjectKey{Namespace: namespace, Name: name}, o)
	if apierrors.IsNotFound(err) || meta.IsNoMatchError(err) {
		return false
	}
	r.recordError(err, namespace, rule([]string{"get"}, group, resource, name))
	return err == nil
}

func (r *reader) list(l client.ObjectList, resource string, opts ...client.ListOption) {
	if r.err != nil {
		return
	}
	options := (&client.ListOptions{}).ApplyOptions(opts)
	r.recordError(r.List(r.ctx, l, opts...), options.Namespace, rule([]string{"list"}, "", resource))
}

func (r *reader) recordError(err error, namespace string, needed rbacv1.PolicyRule) {
	switch {
	case err == nil:
		return
	case apierrors.IsForbidden(err):
		r.err = &Forbidden{Right: Right{Namespace: namespace, Rules: []rbacv1.PolicyRule{needed}}, Err: err}
	default:
		name := strings.Join(append([]string{needed.Resources[0]}, needed.ResourceNames...), " ")
		r.err = fmt.Errorf("read %s in namespace %q: %w", name, namespace, err)
	}
}
