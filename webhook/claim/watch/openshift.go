package watch

import "slices"

type openShiftRouteSpec struct {
	Host              string       `json:"host"`
	To                serviceRef   `json:"to"`
	AlternateBackends []serviceRef `json:"alternateBackends"`
}

type openShiftRouteStatus struct {
	Ingress []struct {
		Host                    string     `json:"host"`
		RouterCanonicalHostname string     `json:"routerCanonicalHostname"`
		Conditions              conditions `json:"conditions"`
	} `json:"ingress"`
}

// readOpenShiftRoute reads a Route of OpenShift. Its hosts are the names that a router has admitted, and the names in the hostname
// annotation. Without a target annotation, its target is the first canonical host name of a router that has admitted the Route.
func readOpenShiftRoute(r *reader, m *meta, spec *openShiftRouteSpec, status *openShiftRouteStatus) object {
	c := r.baseClaim("route", m)
	c.Targets = r.targetAnnotation(m)
	r.setSpecHosts(c, m, spec.Host)
	if r.isIgnored(m) {
		return standalone{c}
	}
	var admitted []string
	for _, router := range status.Ingress {
		if router.Conditions.statusOf("Admitted") == "True" {
			admitted = append(admitted, router.Host)
			c.Targets = firstNonNil(c.Targets, targets(router.RouterCanonicalHostname))
		}
	}

	r.setServices(c, slices.Concat([]serviceRef{spec.To}, spec.AlternateBackends))
	c.Hosts = canonicalHosts(append(r.hostnames(m, "hostname"), admitted...)...)
	if len(admitted) == 0 {
		// The host of the spec still waits for a router, unless the annotation has already put it into c.Hosts.
		c.Unserved = slices.DeleteFunc(canonicalHosts(spec.Host), c.Names)
	}
	c.Pending = c.Targets == nil && len(admitted) > 0 // admitted, but without an address yet
	r.setWithoutAddress(c)
	return standalone{c}
}
