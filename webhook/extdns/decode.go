package extdns

import (
	"encoding/json"
	"unsafe"

	"sigs.k8s.io/external-dns/endpoint"
	"sigs.k8s.io/external-dns/plan"
)

// DecodeEndpoints decodes endpoints with the same results and errors as json.Unmarshal, but faster: see BenchmarkDecode.
func DecodeEndpoints(body []byte) ([]*endpoint.Endpoint, error) {
	s := scanner{text: unsafe.String(unsafe.SliceData(body), len(body))}
	if eps, ok := s.endpoints(); ok && s.atEnd() {
		return eps, nil
	}
	// The scanner only reads the usual form, and returns false for anything else. encoding/json decodes that, or reports the error.
	var eps []*endpoint.Endpoint
	err := json.Unmarshal(body, &eps)
	return eps, err
}

// DecodeChanges decodes the complete changes of an apply request.
func DecodeChanges(body []byte) (*plan.Changes, error) {
	changes := new(plan.Changes)
	if err := json.Unmarshal(body, changes); err != nil {
		return nil, err
	}
	return changes, nil
}

// endpoints reads an array of endpoints.
func (s *scanner) endpoints() ([]*endpoint.Endpoint, bool) {
	eps := []*endpoint.Endpoint{}
	ok := s.array(func() bool {
		e := s.newEndpoint()
		eps = append(eps, e)
		return s.endpoint(e)
	})
	return eps, ok
}

// The sizes of the blocks in which a scanner allocates endpoints and targets.
const (
	smallEndpointSize   = 64 // bytes of JSON
	maxEndpointsInBlock = 256
	minTargetsInBlock   = 32
	maxTargetsInBlock   = 1024
	minFreeTargets      = 16 // a block with less room is replaced
)

// expectedEndpoints estimates how many endpoints the text has, so that a short text gets small blocks.
func (s *scanner) expectedEndpoints() int { return len(s.text) / smallEndpointSize }

// newEndpoint returns an endpoint from a block, because 100,000 small allocations would need more time than decoding.
func (s *scanner) newEndpoint() *endpoint.Endpoint {
	if len(s.block) == 0 {
		s.block = make([]endpoint.Endpoint, min(maxEndpointsInBlock, s.expectedEndpoints()+1))
	}
	e := &s.block[0]
	s.block = s.block[1:]
	return e
}

// The members of an endpoint, as bits of a set.
const (
	memberName = 1 << iota
	memberTargets
	memberType
	memberSetID
	memberTTL
	memberLabels
	memberProperties
)

// endpoint reads an endpoint into e. It returns false for members that are unknown or occur twice.
func (s *scanner) endpoint(e *endpoint.Endpoint) bool {
	var seen uint8
	once := func(bit uint8) bool {
		first := seen&bit == 0
		seen |= bit
		return first
	}
	return s.object(func(name string) (ok bool) {
		switch name {
		case "dnsName":
			e.DNSName, ok = s.copied()
			return ok && once(memberName)
		case "targets":
			e.Targets, ok = s.targets()
			return ok && once(memberTargets)
		case "recordType":
			e.RecordType, ok = s.copied()
			return ok && once(memberType)
		case "setIdentifier":
			e.SetIdentifier, ok = s.copied()
			return ok && once(memberSetID)
		case "recordTTL":
			var ttl int64
			ttl, ok = s.integer()
			e.RecordTTL = endpoint.TTL(ttl)
			return ok && once(memberTTL)
		case "labels":
			e.Labels, ok = s.labels(e.Labels)
			return ok && once(memberLabels)
		case "providerSpecific":
			e.ProviderSpecific, ok = s.properties()
			return ok && once(memberProperties)
		}
		return false
	})
}

// targets reads an array of strings into a part of a shared slice.
func (s *scanner) targets() (endpoint.Targets, bool) {
	if cap(s.values)-len(s.values) < minFreeTargets {
		s.values = make([]string, 0, min(maxTargetsInBlock, minTargetsInBlock+s.expectedEndpoints()))
	}
	from := len(s.values)
	ok := s.array(func() bool {
		v, ok := s.copied()
		s.values = append(s.values, v)
		return ok
	})
	found := s.values[from:]
	return endpoint.Targets(found[:len(found):len(found)]), ok // without spare capacity, an append cannot overwrite the next targets
}

// labels reads an object into labels, or into a new map if labels is nil.
func (s *scanner) labels(labels endpoint.Labels) (endpoint.Labels, bool) {
	if labels == nil {
		labels = endpoint.Labels{}
	}
	ok := s.object(func(name string) bool {
		v, ok := s.copied()
		labels[s.copyOf(name)] = v
		return ok
	})
	return labels, ok
}

func (s *scanner) properties() (endpoint.ProviderSpecific, bool) {
	ps := endpoint.ProviderSpecific{}
	ok := s.array(func() bool {
		var p endpoint.ProviderSpecificProperty
		var hasName, hasValue bool
		ok := s.object(func(name string) (ok bool) {
			switch {
			case name == "name" && !hasName:
				hasName = true
				p.Name, ok = s.copied()
			case name == "value" && !hasValue:
				hasValue = true
				p.Value, ok = s.copied()
			}
			return ok
		})
		ps = append(ps, p)
		return ok
	})
	return ps, ok
}
