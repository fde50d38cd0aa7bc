package watch

type routeGroupSpec struct {
	Hosts []string `json:"hosts"`
}

type routeGroupStatus struct {
	LoadBalancer struct {
		RouteGroup loadBalancerAddresses `json:"routegroup"`
	} `json:"loadBalancer"`
}

// readRouteGroup reads a RouteGroup of Skipper.
func readRouteGroup(r *reader, m *meta, spec *routeGroupSpec, status *routeGroupStatus) object {
	return standalone{r.behindLoadBalancer("routegroup", m, spec.Hosts, status.LoadBalancer.RouteGroup.targets())}
}
