package watch

import "cmp"

type httpProxySpec struct {
	IngressClassName string `json:"ingressClassName"`
	VirtualHost      struct {
		FQDN string `json:"fqdn"`
	} `json:"virtualhost"`
	Includes []ignoredPart `json:"includes"`
	Routes   []struct {
		Services []httpProxyService `json:"services"`
	} `json:"routes"`
	TCPProxy struct {
		Services []httpProxyService `json:"services"`
	} `json:"tcpproxy"`
}

type httpProxyService struct {
	Name string `json:"name"`
}

// readHTTPProxy reads an HTTPProxy of Contour. Its hosts are its virtual host and the names in the hostname annotation.
func readHTTPProxy(r *reader, m *meta, spec *httpProxySpec, status *loadBalancer) object {
	c := r.behindLoadBalancer("httpproxy", m, []string{spec.VirtualHost.FQDN}, status.targets())
	// Unlike other controllers, Contour prefers the annotations to the field.
	annotated := cmp.Or(m.Annotations["projectcontour.io/ingress.class"], m.Annotations[ingressClassAnnotation])
	c.IngressClass = intern(cmp.Or(annotated, spec.IngressClassName))
	if r.isIgnored(m) {
		return standalone{c}
	}
	if len(spec.Includes) > 0 {
		return standalone{c} // the Services of included HTTPProxies are unknown
	}

	services := spec.TCPProxy.Services
	for _, route := range spec.Routes {
		services = append(services, route.Services...)
	}
	var backends []serviceRef
	for _, s := range services {
		backends = append(backends, serviceRef{Name: s.Name})
	}
	r.setServices(c, backends)
	return standalone{c}
}
