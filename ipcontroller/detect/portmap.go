package detect

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/binary"
	"net"
	"net/netip"
	"sync"
	"time"
)

// PortMap queries the site's router for its external IPv4 address with NAT-PMP (RFC 6886), or with PCP (RFC 6887) if the router supports
// only that.
//
// NAT-PMP has a request for the address. In PCP, only the response to a port mapping contains it. So PortMap requests a mapping of UDP
// port 9 (discard) to this machine, always the same one, which expires after two minutes. PCP does not work behind another NAT, for
// example in a pod without hostNetwork.
type PortMap struct {
	ID     Identity
	Server string // host:port of the router, port 5351

	once  sync.Once
	nonce [12]byte // identifies the mapping
}

// A message of both protocols begins with a version and an opcode. The fourth byte of a PCP response is its result code.
const (
	natPMPVersion = 0
	natPMPAddress = 0 // opcode
	pcpVersion    = 2
	pcpMap        = 1    // opcode
	responseBit   = 0x80 // set in the opcode of a response

	resultSuccess            = 0
	resultUnsupportedVersion = 1
	natPMPNotAuthorized      = 2
	natPMPNetworkFailure     = 3
	pcpNotAuthorized         = 2
	pcpNetworkFailure        = 7
	pcpAddressMismatch       = 12
)

// Sizes of messages and offsets of their fields, in bytes.
const (
	minResponseSize    = 4
	natPMPHeaderSize   = 8
	natPMPResponseSize = 12
	pcpHeaderSize      = 24
	pcpMapSize         = 60

	natPMPResultAt       = 2
	pcpResultAt          = 3
	pcpLifetimeAt        = 4
	pcpClientAt          = 8
	pcpProtocolAt        = 36
	pcpInternalPortAt    = 40
	pcpExternalAddressAt = 44
)

// Identity implements Source.
func (s *PortMap) Identity() Identity { return s.ID }

// Lookup implements Source. It retries after 0.25 s, 0.5 s and so on, as RFC 6886 requires. The address can be private, which shows that
// the site is behind carrier-grade NAT.
func (s *PortMap) Lookup(ctx context.Context, family Family) (netip.Addr, error) {
	if family != IPv4 {
		return netip.Addr{}, fail(WrongFamily, "a router maps ports for IPv4 only")
	}
	ctx, cancel := context.WithTimeout(ctx, Timeout)
	defer cancel()

	const firstRetry = 250 * time.Millisecond
	reply, err := overUDP(ctx, family, s.Server, []byte{natPMPVersion, natPMPAddress}, firstRetry, answersNATPMP)
	if err != nil {
		return netip.Addr{}, err
	}
	if version := reply[0]; version == natPMPVersion {
		return readNATPMP(reply)
	}

	request, err := s.mapping(ctx)
	if err != nil {
		return netip.Addr{}, err
	}
	reply, err = overUDP(ctx, family, s.Server, request, firstRetry, s.answersMapping)
	if err != nil {
		return netip.Addr{}, err
	}
	return readPCP(reply)
}

// answersNATPMP reports whether a packet is the response to a request for the address, even from a router that supports only PCP.
func answersNATPMP(b []byte) bool {
	if len(b) < minResponseSize {
		return false
	}
	version, opcode, result := b[0], b[1], b[pcpResultAt]
	if version == pcpVersion {
		return result == resultUnsupportedVersion
	}
	return len(b) >= natPMPHeaderSize && version == natPMPVersion && opcode == responseBit|natPMPAddress
}

// answersMapping reports whether a packet is the response to the request for a port mapping.
func (s *PortMap) answersMapping(b []byte) bool {
	if len(b) < pcpHeaderSize {
		return false
	}
	version, opcode, result := b[0], b[1], b[pcpResultAt]
	if version != pcpVersion || opcode != responseBit|pcpMap {
		return false
	}
	// An error response may omit the mapping's nonce, a success contains it.
	hasNonce := len(b) >= pcpMapSize && bytes.HasPrefix(b[pcpHeaderSize:], s.nonce[:])
	return result != resultSuccess || hasNonce
}

// readNATPMP returns the address in a NAT-PMP response (RFC 6886, section 3.2).
func readNATPMP(b []byte) (netip.Addr, error) {
	switch code := binary.BigEndian.Uint16(b[natPMPResultAt:]); code {
	case resultSuccess:
	case natPMPNotAuthorized:
		return netip.Addr{}, fail(Refused, "the router has NAT-PMP switched off")
	case natPMPNetworkFailure:
		return netip.Addr{}, fail(NoAnswer, "%w", errDisconnected)
	default:
		return netip.Addr{}, fail(Refused, "the router answers NAT-PMP with error %d", code)
	}
	if len(b) != natPMPResponseSize {
		return netip.Addr{}, fail(NotAddress, "expected a reply of 12 bytes, got %d", len(b))
	}
	return externalAddress(netip.AddrFrom4([4]byte(b[natPMPHeaderSize:])))
}

// mapping returns the request for a port mapping (RFC 6887, section 11.1). It must contain this machine's address.
func (s *PortMap) mapping(ctx context.Context) ([]byte, error) {
	s.once.Do(func() { rand.Read(s.nonce[:]) })
	conn, err := dialer().DialContext(ctx, "udp4", s.Server) // sends nothing, but selects the local address
	if err != nil {
		return nil, lookupError(ctx, err)
	}
	own := conn.LocalAddr().(*net.UDPAddr).AddrPort().Addr()
	if err := conn.Close(); err != nil {
		return nil, networkError(err)
	}

	const (
		discardPort = 9
		udp         = 17
		lifetime    = 120 // seconds
	)
	b := make([]byte, pcpMapSize)
	b[0], b[1] = pcpVersion, pcpMap
	binary.BigEndian.PutUint32(b[pcpLifetimeAt:], lifetime)
	client := own.As16()
	anywhere := netip.IPv4Unspecified().As16()
	copy(b[pcpClientAt:], client[:])
	copy(b[pcpHeaderSize:], s.nonce[:])
	b[pcpProtocolAt] = udp
	binary.BigEndian.PutUint16(b[pcpInternalPortAt:], discardPort)
	copy(b[pcpExternalAddressAt:], anywhere[:])
	return b, nil
}

// readPCP returns the address in a PCP response (RFC 6887, sections 7.2 and 11.1).
func readPCP(b []byte) (netip.Addr, error) {
	switch code := b[pcpResultAt]; code {
	case resultSuccess:
	case pcpNotAuthorized:
		return netip.Addr{}, fail(Refused, "the router does not allow port mappings (PCP error 2)")
	case pcpNetworkFailure:
		return netip.Addr{}, fail(NoAnswer, "%w (PCP error 7)", errDisconnected)
	case pcpAddressMismatch:
		return netip.Addr{}, fail(Refused, "there is another NAT before the router: use hostNetwork (PCP error 12)")
	default:
		return netip.Addr{}, fail(Refused, "the router answers PCP with error %d", code)
	}
	return externalAddress(netip.AddrFrom16([16]byte(b[pcpExternalAddressAt:pcpMapSize])).Unmap())
}

// externalAddress validates the address that a router reports. Any IPv4 address is valid except 0.0.0.0, which means "disconnected".
func externalAddress(a netip.Addr) (netip.Addr, error) {
	switch {
	case a.IsUnspecified():
		return netip.Addr{}, fail(NoAnswer, "%w", errDisconnected)
	case !a.Is4():
		return netip.Addr{}, fail(WrongFamily, "the router responds with %s", a)
	}
	return a, nil
}
