package watch

type tcpIngressSpec struct {
	Rules []struct {
		Host string `json:"host"`
	} `json:"rules"`
}

// readTCPIngress reads a TCPIngress of Kong.
func readTCPIngress(r *reader, m *meta, spec *tcpIngressSpec, status *loadBalancer) object {
	var names []string
	for _, rule := range spec.Rules {
		names = append(names, rule.Host)
	}
	return standalone{r.behindLoadBalancer("tcpingress", m, names, status.targets())}
}
