package detecttest

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"strings"
	"sync"
	"time"
)

// Router is a fake router that reports its external address with NAT-PMP, PCP and UPnP, and can be found with SSDP. It supports NAT-PMP
// unless PCPOnly was called.
type Router struct {
	mu      sync.Mutex
	addr    netip.Addr
	pcpOnly bool
	nonces  map[[12]byte]bool // nonces of the requested PCP mappings
	pcpCode byte
	http    http.HandlerFunc

	portmap, ssdp net.PacketConn
	web           net.Listener
	server        *http.Server
	serving       sync.WaitGroup
}

// StartRouter starts a router on free ports of 127.0.0.1.
func StartRouter() (*Router, error) {
	var lc net.ListenConfig
	var errs [3]error
	r := &Router{nonces: map[[12]byte]bool{}}
	ctx := context.Background()
	r.portmap, errs[0] = lc.ListenPacket(ctx, "udp4", "127.0.0.1:0")
	r.ssdp, errs[1] = lc.ListenPacket(ctx, "udp4", "127.0.0.1:0")
	r.web, errs[2] = lc.Listen(ctx, "tcp4", "127.0.0.1:0")
	if err := errors.Join(errs[:]...); err != nil {
		return nil, err
	}
	r.server = &http.Server{Handler: http.HandlerFunc(r.serveHTTP), ReadHeaderTimeout: 10 * time.Second, ErrorLog: quiet()}
	r.serving.Go(func() { r.server.Serve(r.web) }) //nolint:errcheck // ends with Close
	r.serving.Go(func() { serve(r.portmap, r.answerPortMap) })
	r.serving.Go(func() { serve(r.ssdp, r.answerSearch) })
	return r, nil
}

// Close stops the services.
func (r *Router) Close() {
	r.portmap.Close()
	r.ssdp.Close()
	r.server.Close()
	r.serving.Wait()
}

// Say sets the external address. With 0.0.0.0, the router is disconnected.
func (r *Router) Say(a netip.Addr) {
	r.locked(func() {
		r.addr = a
		r.http = nil
		r.pcpCode = 0
	})
}

// PCPOnly makes the router respond to NAT-PMP like a server that supports only PCP (RFC 6887, appendix A), and to PCP with a result code.
func (r *Router) PCPOnly(code byte) {
	r.locked(func() {
		r.pcpOnly = true
		r.pcpCode = code
	})
}

// AnswerHTTP replaces the responses to UPnP requests.
func (r *Router) AnswerHTTP(h http.HandlerFunc) { r.locked(func() { r.http = h }) }

// Mappings returns the number of different PCP mappings that were requested.
func (r *Router) Mappings() (n int) {
	r.locked(func() { n = len(r.nonces) })
	return n
}

func (r *Router) locked(change func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	change()
}

// PortMap returns host:port of NAT-PMP and PCP.
func (r *Router) PortMap() string { return r.portmap.LocalAddr().String() }

// SSDP returns host:port of the search.
func (r *Router) SSDP() string { return r.ssdp.LocalAddr().String() }

// Description returns the URL of the device's description.
func (r *Router) Description() string { return "http://" + r.web.Addr().String() + "/rootDesc.xml" }

// Offsets and values in the messages of NAT-PMP and PCP.
const (
	versionAt = 0
	opcodeAt  = 1
	resultAt  = 3

	natPMPResultAt  = 2
	natPMPAddressAt = 8
	pcpEpochAt      = 8
	pcpNonceAt      = 24
	pcpAddressAt    = 44

	natPMPRequestSize  = 2
	natPMPResponseSize = 12
	pcpHeaderSize      = 24
	pcpMapSize         = 60

	pcpVersion         = 2
	pcpMap             = 1
	responseBit        = 0x80
	unsupportedVersion = 1
	networkFailure     = 3
)

// answerPortMap responds to NAT-PMP (RFC 6886, section 3.2) and PCP (RFC 6887, section 11.3).
func (r *Router) answerPortMap(b []byte) [][]byte {
	r.mu.Lock()
	defer r.mu.Unlock()
	isNATPMP := len(b) == natPMPRequestSize && b[versionAt] == 0 && b[opcodeAt] == 0
	isPCP := len(b) == pcpMapSize && b[versionAt] == pcpVersion && b[opcodeAt] == pcpMap
	switch {
	case isNATPMP && r.pcpOnly:
		reply := make([]byte, pcpHeaderSize)
		reply[versionAt] = pcpVersion
		reply[opcodeAt] = responseBit
		reply[resultAt] = unsupportedVersion
		return [][]byte{reply}
	case isNATPMP:
		reply := make([]byte, natPMPResponseSize)
		reply[opcodeAt] = responseBit
		if r.addr.IsUnspecified() {
			binary.BigEndian.PutUint16(reply[natPMPResultAt:], networkFailure)
		}
		a := r.addr.As4()
		copy(reply[natPMPAddressAt:], a[:])
		return [][]byte{reply}
	case isPCP:
		reply := append([]byte(nil), b...)
		reply[opcodeAt] = responseBit | pcpMap
		reply[resultAt] = r.pcpCode
		clear(reply[pcpEpochAt:pcpHeaderSize])
		a := r.addr.As16()
		copy(reply[pcpAddressAt:], a[:])
		nonce := [12]byte(b[pcpNonceAt:])
		r.nonces[nonce] = true
		return [][]byte{reply}
	}
	return nil
}

func (r *Router) answerSearch(b []byte) [][]byte {
	if !strings.HasPrefix(string(b), "M-SEARCH * HTTP/1.1\r\n") {
		return nil
	}
	return [][]byte{[]byte("HTTP/1.1 200 OK\r\nST: urn:schemas-upnp-org:device:InternetGatewayDevice:1\r\nEXT:\r\n" +
		"LOCATION: " + r.Description() + "\r\n\r\n")}
}

func (r *Router) serveHTTP(w http.ResponseWriter, req *http.Request) {
	r.mu.Lock()
	addr, override := r.addr, r.http
	r.mu.Unlock()
	switch {
	case override != nil:
		override(w, req)
	case req.Method == http.MethodGet && req.URL.Path == "/rootDesc.xml":
		//nolint:lll // XML as a router sends it
		fmt.Fprint(w, `<?xml version="1.0"?><root xmlns="urn:schemas-upnp-org:device-1-0"><device>
<deviceType>urn:schemas-upnp-org:device:InternetGatewayDevice:1</deviceType>
<serviceList><service><serviceType>urn:schemas-upnp-org:service:Layer3Forwarding:1</serviceType><controlURL>/L3F</controlURL></service></serviceList>
<deviceList><device><deviceList><device>
<serviceList><service><serviceType>urn:schemas-upnp-org:service:WANPPPConnection:1</serviceType><controlURL>http://192.0.2.1/elsewhere</controlURL></service>
<service><serviceType>urn:schemas-upnp-org:service:WANIPConnection:1</serviceType><controlURL>/ctl/IPConn</controlURL></service></serviceList>
</device></deviceList></device></deviceList></device></root>`)
	case req.Method == http.MethodPost && req.URL.Path == "/ctl/IPConn":
		body, err := io.ReadAll(io.LimitReader(req.Body, 4096))
		const action = "urn:schemas-upnp-org:service:WANIPConnection:1#GetExternalIPAddress"
		if err != nil || req.Header.Get("SOAPAction") != `"`+action+`"` || !strings.Contains(string(body), "GetExternalIPAddress") {
			w.WriteHeader(http.StatusInternalServerError)
			return
		}
		//nolint:lll // XML as a router sends it
		fmt.Fprintf(w, `<?xml version="1.0"?><s:Envelope xmlns:s="http://schemas.xmlsoap.org/soap/envelope/"><s:Body>
<u:GetExternalIPAddressResponse xmlns:u="urn:schemas-upnp-org:service:WANIPConnection:1"><NewExternalIPAddress>%s</NewExternalIPAddress></u:GetExternalIPAddressResponse>
</s:Body></s:Envelope>`, addr)
	default:
		http.NotFound(w, req)
	}
}
