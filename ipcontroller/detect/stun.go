package detect

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/binary"
	"net/netip"
	"time"
)

// STUN is a server that responds to a binding request (RFC 8489) over UDP with the client's address. Responses are not signed. The random
// transaction ID of 96 bits protects against forged ones.
type STUN struct {
	ID     Identity
	Server string // host:port
}

// Identity implements Source.
func (s *STUN) Identity() Identity { return s.ID }

// Lookup implements Source. It retries after 0.5 s and another 1 s, as RFC 8489 recommends. The response must contain an
// XOR-MAPPED-ADDRESS, because some routers change the address in a MAPPED-ADDRESS.
func (s *STUN) Lookup(ctx context.Context, family Family) (netip.Addr, error) {
	ctx, cancel := context.WithTimeout(ctx, Timeout)
	defer cancel()
	request := bindingRequest()
	isResponse := func(b []byte) bool { return answersBinding(b, request) }
	raw, err := overUDP(ctx, family, s.Server, request, 500*time.Millisecond, isResponse)
	if err != nil {
		return netip.Addr{}, err
	}
	if binary.BigEndian.Uint16(raw) == bindingError {
		return netip.Addr{}, bindingRefusal(raw)
	}

	mapped, _ := attribute(raw, xorMappedAddress)
	if len(mapped) != 8 && len(mapped) != 20 {
		return netip.Addr{}, fail(NotAddress, "expected an XOR-MAPPED-ADDRESS of 8 or 20 bytes, got %d", len(mapped))
	}
	for i := range mapped[4:] {
		mapped[4+i] ^= request[4+i] // the magic cookie, followed by the transaction ID for IPv6
	}
	addr, _ := netip.AddrFromSlice(mapped[4:])
	if err := check(addr, family); err != nil {
		return netip.Addr{}, err
	}
	return addr, nil
}

// bindingRefusal returns the error in an error response.
func bindingRefusal(response []byte) error {
	code, ok := attribute(response, errorCode)
	if !ok || len(code) < 4 {
		return fail(Refused, "the server answers with an error it does not name")
	}
	class, number, reason := code[2]&7, code[3], code[4:]
	return fail(Refused, "the server says %d %s", 100*int(class)+int(number), excerpt(string(reason)))
}

// Message types and attributes of RFC 8489. A message has a header of 20 bytes with type, length, magic cookie and transaction ID,
// followed by attributes with type, length and value, padded to four bytes.
const (
	binding          = 0x0001
	bindingSuccess   = 0x0101
	bindingError     = 0x0111
	errorCode        = 0x0009
	xorMappedAddress = 0x0020
	legacyXORMapped  = 0x8020 // XOR-MAPPED-ADDRESS of servers that are older than RFC 5389
	magicCookie      = 0x2112A442
	stunHeader       = 20
)

func bindingRequest() []byte {
	request := make([]byte, stunHeader)
	binary.BigEndian.PutUint16(request, binding)
	binary.BigEndian.PutUint32(request[4:], magicCookie)
	rand.Read(request[8:])
	return request
}

// answersBinding reports whether a packet is a complete response to the request.
func answersBinding(packet, request []byte) bool {
	if len(packet) < stunHeader || !bytes.Equal(packet[4:stunHeader], request[4:stunHeader]) {
		return false
	}
	typ := binary.BigEndian.Uint16(packet)
	length := int(binary.BigEndian.Uint16(packet[2:]))
	isResponse := typ == bindingSuccess || typ == bindingError
	return isResponse && len(packet) >= stunHeader+length
}

// attribute returns the value of the first attribute with a type.
func attribute(message []byte, wanted uint16) (value []byte, ok bool) {
	rest := message[stunHeader : stunHeader+int(binary.BigEndian.Uint16(message[2:]))]
	for len(rest) >= 4 {
		typ := binary.BigEndian.Uint16(rest)
		length := int(binary.BigEndian.Uint16(rest[2:]))
		rest = rest[4:]
		if length > len(rest) {
			return nil, false
		}
		isLegacyForm := typ == legacyXORMapped && wanted == xorMappedAddress
		if typ == wanted || isLegacyForm {
			return rest[:length], true
		}
		paddedLength := (length + 3) &^ 3
		rest = rest[min(len(rest), paddedLength):]
	}
	return nil, false
}
