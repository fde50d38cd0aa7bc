package externaldns

import (
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/external-dns/source"
	"sigs.k8s.io/external-dns/source/annotations"
	"sigs.k8s.io/gateway-api/pkg/client/clientset/versioned/scheme"
)

const gatewayGroup = "gateway.networking.k8s.io"

// The values of the annotation gateway-hostname-source.
const (
	annotationOnly   = "annotation-only"
	definedHostsOnly = "defined-hosts-only"
)

// listenerHosts stands for the hosts of the listeners in the hosts of a Route.
const listenerHosts = ""

// route is a Route of the Gateway API, with the configuration of the source that reads it.
type route struct {
	*unstructured.Unstructured
	config *source.Config
}

func (r route) hasHostsInSpec() bool {
	hosts, _, _ := unstructured.NestedStringSlice(r.Object, "spec", "hostnames")
	return len(hosts) > 0
}

// selectsSource reports whether the Route has a valid annotation gateway-hostname-source.
func (r route) selectsSource() bool {
	value := strings.ToLower(r.GetAnnotations()[annotations.GatewayHostnameSourceKey])
	return value == annotationOnly || value == definedHostsOnly
}

func (r route) annotatedHosts() []string {
	if r.config.IgnoreHostnameAnnotation {
		return nil
	}
	return slices.DeleteFunc(annotations.HostnamesFromAnnotations(r.GetAnnotations()), func(host string) bool { return host == "" })
}

// addsTemplate reports whether --fqdn-template also applies if the Route has other hosts.
func (r route) addsTemplate() bool {
	return r.config.TemplateEngine.IsConfigured() && r.config.TemplateEngine.Combining()
}

// templateHosts returns the result of --fqdn-template.
func (r route) templateHosts() ([]string, error) {
	if !r.config.TemplateEngine.IsConfigured() {
		return nil, nil
	}
	typed, err := scheme.Scheme.New(r.GroupVersionKind())
	if err != nil {
		return nil, err
	}
	if err := runtime.DefaultUnstructuredConverter.FromUnstructured(r.Object, typed); err != nil {
		return nil, err
	}
	return r.config.TemplateEngine.ExecFQDN(typed.(client.Object))
}

// requestOnly edits the Route so that it requests exactly these hosts.
func (r route) requestOnly(hosts []string) {
	setAnnotation(r.Unstructured, annotations.HostnameKey, strings.Join(hosts, ","))
	setAnnotation(r.Unstructured, annotations.GatewayHostnameSourceKey, annotationOnly)
}
