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
		m, err := stun.Build(append([]stun.Setter{stun.NewTransactionIDSetter([12]byte(request[8:]))}, setters...)...)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(m.Raw)
	}
	f.Fuzz(func(t *testing.T, packet []byte) {
		if len(packet) >= stunHeader {
			copy(packet[4:], request[4:stunHeader])
		}
		m := new(stun.Message)
		whole := stun.Decode(packet, m) == nil
		if !answersBinding(packet, request) {
			if whole && packet[0]>>6 == 0 && (m.Type == stun.BindingSuccess || m.Type == stun.BindingError) {
				t.Errorf("%x is an answer", packet)
			}
			return
		}
		for _, typ := range []uint16{xorMappedAddress, errorCode} {
			value, ok := attribute(packet, typ)
			want, err := m.Get(stun.AttrType(typ))
			if whole && (ok != (err == nil) || !bytes.Equal(value, want)) {
				t.Errorf("%x: attribute %x is %x, %t; want %x, %v", packet, typ, value, ok, want, err)
			}
		}
	})
}
