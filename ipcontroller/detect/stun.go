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
	const addressAt = 4 // after the family and the port
	const sizeForIPv4, sizeForIPv6 = addressAt + 4, addressAt + 16
	if len(mapped) != sizeForIPv4 && len(mapped) != sizeForIPv6 {
		return netip.Addr{}, fail(NotAddress, "expected an XOR-MAPPED-ADDRESS of 8 or 20 bytes, got %d", len(mapped))
	}
	address := mapped[addressAt:]
	mask := request[stunCookieAt:] // the magic cookie, followed by the transaction ID for IPv6
	for i := range address {
		address[i] ^= mask[i]
	}
	addr, _ := netip.AddrFromSlice(address)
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
	// After reserved bits, the value has the hundreds of the code in three bits, the rest of the code in a byte, and a text.
	class, number, reason := code[2]&0b111, code[3], code[4:]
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

	stunHeader        = 20
	attributeHeader   = 4
	stunLengthAt      = 2 // offset in both headers
	stunCookieAt      = 4
	stunTransactionAt = 8
)

func bindingRequest() []byte {
	request := make([]byte, stunHeader)
	binary.BigEndian.PutUint16(request, binding)
	binary.BigEndian.PutUint32(request[stunCookieAt:], magicCookie)
	rand.Read(request[stunTransactionAt:])
	return request
}

// answersBinding reports whether a packet is a complete response to the request.
func answersBinding(packet, request []byte) bool {
	if len(packet) < stunHeader || !bytes.Equal(packet[stunCookieAt:stunHeader], request[stunCookieAt:stunHeader]) {
		return false
	}
	typ := binary.BigEndian.Uint16(packet)
	length := int(binary.BigEndian.Uint16(packet[stunLengthAt:]))
	isResponse := typ == bindingSuccess || typ == bindingError
	return isResponse && len(packet) >= stunHeader+length
}

// attribute returns the value of the first attribute with a type.
func attribute(message []byte, wanted uint16) (value []byte, ok bool) {
	bodyLength := int(binary.BigEndian.Uint16(message[stunLengthAt:]))
	rest := message[stunHeader : stunHeader+bodyLength]
	for len(rest) >= attributeHeader {
		typ := binary.BigEndian.Uint16(rest)
		length := int(binary.BigEndian.Uint16(rest[stunLengthAt:]))
		rest = rest[attributeHeader:]
		if length > len(rest) {
			return nil, false
		}
		isLegacyForm := typ == legacyXORMapped && wanted == xorMappedAddress
		if typ == wanted || isLegacyForm {
			return rest[:length], true
		}
		paddedLength := (length + 3) &^ 3 // rounded up to a multiple of four
		rest = rest[min(len(rest), paddedLength):]
	}
	return nil, false
}
