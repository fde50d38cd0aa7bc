package watch

import (
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/claim/emissary"
)

// emissaryHost is a Host of Emissary that has the addresses of a Service.
type emissaryHost struct {
	base    *claim.Claim
	service key
	reader  *reader
}

type emissaryHostSpec struct {
	Hostname string `json:"hostname"`
}

func readEmissaryHost(r *reader, m *meta, spec *emissaryHostSpec, _ *ignoredPart) object {
	c := r.baseClaim("host", m)
	c.Targets = r.targetAnnotation(m)
	annotation, isPublished := m.Annotations[emissary.ServiceAnnotation]
	if isPublished {
		c.Hosts = canonicalHosts(spec.Hostname)
	}
	if !isPublished || c.Targets != nil {
		return standalone{c}
	}
	namespace, name := emissary.Service(annotation)
	return &emissaryHost{base: c, service: key{namespace, name}, reader: r}
}

func (h *emissaryHost) claim(s *store) *claim.Claim {
	c := *h.base
	if s.state[services].State == Unlisted {
		return &c // like a headless Service, it gets the addresses that external-dns reports
	}
	if why := s.whyUnknown(services); why != "" {
		c.Unknown = "service " + h.service.String() + ": " + why
		return &c
	}
	if found, hasAddress := s.objects[services][h.service].(*service); hasAddress {
		c.Targets = found.addresses
	}
	c.Pending = c.Targets == nil
	h.reader.setWithoutAddress(&c)
	return &c
}
