package v1alpha1

import "encoding/json"

// The times of an SOA that a DNSZone omits, in seconds. They only apply to zones that the controller creates.
const (
	DefaultRefresh     = 3600
	DefaultRetry       = 600
	DefaultExpire      = 604800
	DefaultNegativeTTL = 300
)

// StatesNegativeTTL reports whether the object has the field negativeTTL, or a program has changed it since the object was decoded.
func (s SOA) StatesNegativeTTL() bool {
	return !s.NegativeTTLOmitted || s.NegativeTTL != DefaultNegativeTTL
}

// soaFields is an SOA without its methods.
type soaFields SOA

// soaJSON distinguishes an omitted negativeTTL from 0, which is a valid value.
type soaJSON struct {
	soaFields
	NegativeTTL *int64 `json:"negativeTTL,omitempty"`
}

// MarshalJSON implements json.Marshaler.
func (s SOA) MarshalJSON() ([]byte, error) {
	encoded := soaJSON{soaFields: soaFields(s)}
	if s.StatesNegativeTTL() {
		encoded.NegativeTTL = &s.NegativeTTL
	}
	return json.Marshal(encoded)
}

// UnmarshalJSON implements json.Unmarshaler.
func (s *SOA) UnmarshalJSON(data []byte) error {
	var decoded soaJSON
	if err := json.Unmarshal(data, &decoded); err != nil {
		return err
	}
	*s = SOA(decoded.soaFields)
	s.NegativeTTL, s.NegativeTTLOmitted = DefaultNegativeTTL, decoded.NegativeTTL == nil
	if decoded.NegativeTTL != nil {
		s.NegativeTTL = *decoded.NegativeTTL
	}
	return nil
}
