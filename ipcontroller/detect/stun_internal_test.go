package detect

import (
	"bytes"
	"testing"

	"github.com/pion/stun/v3"
)

// For any response, the result is the same as that of pion/stun, another STUN implementation.
func FuzzSTUN(f *testing.F) {
	request := bindingRequest()
	for _, setters := range [][]stun.Setter{
		{stun.BindingSuccess, stun.NewSoftware("x"), &stun.XORMappedAddress{IP: []byte{203, 0, 113, 1}, Port: 1}},
		{stun.BindingError, stun.CodeBadRequest},
		{stun.BindingSuccess, stun.RawAttribute{Type: legacyXORMapped, Value: []byte{0, 1, 2, 3, 4, 5, 6, 7}}},
		{stun.BindingSuccess},
	} {
		transactionID := stun.NewTransactionIDSetter([12]byte(request[stunTransactionAt:]))
		m, err := stun.Build(append([]stun.Setter{transactionID}, setters...)...)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(m.Raw)
	}

	f.Fuzz(func(t *testing.T, packet []byte) {
		if len(packet) >= stunHeader {
			copy(packet[stunCookieAt:], request[stunCookieAt:stunHeader]) // random bytes would never match the request
		}
		if answersBinding(packet, request) {
			compareSTUNAttributes(t, packet)
		} else if isBindingResponseForPion(packet) {
			t.Errorf("%x is an answer", packet)
		}
	})
}

// isBindingResponseForPion reports whether pion/stun decodes a packet as a valid response to a binding request.
func isBindingResponseForPion(packet []byte) bool {
	const reservedBits = 0b1100_0000 // must be zero, but pion/stun ignores them
	m := new(stun.Message)
	if stun.Decode(packet, m) != nil || packet[0]&reservedBits != 0 {
		return false
	}
	return m.Type == stun.BindingSuccess || m.Type == stun.BindingError
}

// compareSTUNAttributes checks that attribute finds the same values in a packet as pion/stun.
func compareSTUNAttributes(t *testing.T, packet []byte) {
	t.Helper()
	m := new(stun.Message)
	decodable := stun.Decode(packet, m) == nil
	for _, typ := range []uint16{xorMappedAddress, errorCode} {
		value, ok := attribute(packet, typ) // must not panic, even if there is nothing to compare with
		if !decodable {
			continue
		}
		want, err := m.Get(stun.AttrType(typ))
		if wantOK := err == nil; ok != wantOK || !bytes.Equal(value, want) {
			t.Errorf("%x: attribute %x is %x, %t; want %x, %v", packet, typ, value, ok, want, err)
		}
	}
}
