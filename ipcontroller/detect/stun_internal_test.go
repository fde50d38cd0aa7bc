package detect

import (
	"bytes"
	"testing"

	"github.com/pion/stun/v3"
)

// For any response, the result is the same as that of another STUN implementation.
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
		m := new(stun.Message)
		decodable := stun.Decode(packet, m) == nil
		if !answersBinding(packet, request) {
			const reservedBits = 0b1100_0000 // must be zero, but the other implementation ignores them
			isBindingResponse := m.Type == stun.BindingSuccess || m.Type == stun.BindingError
			if decodable && packet[0]&reservedBits == 0 && isBindingResponse {
				t.Errorf("%x is an answer", packet)
			}
			return
		}
		for _, typ := range []uint16{xorMappedAddress, errorCode} {
			value, ok := attribute(packet, typ)
			want, err := m.Get(stun.AttrType(typ))
			wantOK := err == nil
			sameAttribute := ok == wantOK && bytes.Equal(value, want)
			if decodable && !sameAttribute {
				t.Errorf("%x: attribute %x is %x, %t; want %x, %v", packet, typ, value, ok, want, err)
			}
		}
	})
}
