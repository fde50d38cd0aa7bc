package watch

// emissaryServiceAnnotation names the Service whose address a Host gets. external-dns ignores a Host without it.
const emissaryServiceAnnotation = "external-dns.ambassador-service"

type emissaryHostSpec struct {
	Hostname string `json:"hostname"`
}

// readEmissaryHost reads a Host of Emissary. Without the annotation target, only external-dns knows its addresses.
func readEmissaryHost(r *reader, m *meta, spec *emissaryHostSpec, _ *ignoredPart) object {
	c := r.base("host", m)
	c.Targets = r.targetAnnotation(m)
	if _, isPublished := m.Annotations[emissaryServiceAnnotation]; isPublished {
		c.Hosts = hosts(spec.Hostname)
	}
	return standalone{c}
}
