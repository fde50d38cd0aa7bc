package detect

import (
	"context"
	"encoding/xml"
	"errors"
	"net/http"
	"net/netip"
	"net/url"
	"strings"
	"sync"
)

// IGD queries the site's router for its external address with UPnP (WANIPConnection and WANPPPConnection of an Internet Gateway Device).
// Either Description or Search must be set.
type IGD struct {
	ID          Identity
	Description string // URL of the device description, for example http://192.168.1.1:5000/rootDesc.xml
	Search      string // host:port for an SSDP search: 239.255.255.250:1900, or the router's address

	mu       sync.Mutex
	services []igdService // cached while they respond
}

// igdService is one of the device's Internet connections.
type igdService struct{ kind, control string }

// maxDescription is the maximum size of a device description in bytes.
const maxDescription = 64 << 10

// Identity implements Source.
func (s *IGD) Identity() Identity { return s.ID }

// Lookup queries the device's connections one after the other until one has an address. The address can be private, which shows that the
// site is behind carrier-grade NAT.
func (s *IGD) Lookup(ctx context.Context, family Family) (netip.Addr, error) {
	if family != IPv4 {
		return netip.Addr{}, fail(WrongFamily, "GetExternalIPAddress is for IPv4 only")
	}
	ctx, cancel := context.WithTimeout(ctx, Timeout)
	defer cancel()
	s.mu.Lock()
	defer s.mu.Unlock()

	if len(s.services) == 0 {
		found, err := s.describe(ctx)
		if err != nil {
			return netip.Addr{}, err
		}
		s.services = found
	}

	var errs []error
	for _, service := range s.services {
		a, err := service.ask(ctx)
		if err == nil {
			return a, nil
		}
		errs = append(errs, err)
	}
	s.services = nil // the router's URLs may have changed, so the description is read again next time
	return netip.Addr{}, &Error{Kind: KindOf(errs[0]), Err: errors.Join(errs...)}
}

// device contains the required parts of a device description (UPnP Device Architecture, section 2.3).
type device struct {
	Services []struct {
		Type    string `xml:"serviceType"`
		Control string `xml:"controlURL"`
	} `xml:"serviceList>service"`
	Devices []device `xml:"deviceList>device"`
}

// describe reads the device description, and returns the Internet connections in it.
func (s *IGD) describe(ctx context.Context) ([]igdService, error) {
	descriptionURL := s.Description
	if descriptionURL == "" {
		found, err := search(ctx, s.Search)
		if err != nil {
			return nil, err
		}
		descriptionURL = found
	}

	req, err := http.NewRequestWithContext(ctx, http.MethodGet, descriptionURL, nil)
	if err != nil {
		return nil, networkError(err)
	}
	body, _, err := fetch(newClient(nil, IPv4), req, maxDescription)
	if err != nil {
		return nil, err
	}

	var root struct {
		Base   string `xml:"URLBase"`
		Device device `xml:"device"`
	}
	if err := xml.Unmarshal([]byte(body), &root); err != nil {
		return nil, fail(NotAddress, "expected the description of a device, got %s", excerpt(body))
	}

	base := req.URL
	if root.Base != "" {
		if base, err = base.Parse(root.Base); err != nil {
			return nil, networkError(err)
		}
	}
	found := connections(root.Device, base, req.URL.Hostname())
	if len(found) == 0 {
		return nil, fail(Refused, "%s describes no connection to the outside", descriptionURL)
	}
	return found, nil
}

// connections returns the services that have an external address, in the order of the description. For security, it skips services whose
// URL has another host than the description.
func connections(d device, base *url.URL, host string) []igdService {
	var found []igdService
	for _, service := range d.Services {
		if !isWANConnection(service.Type) {
			continue
		}
		control, err := base.Parse(strings.TrimSpace(service.Control))
		if err != nil || control.Scheme != "http" || control.Hostname() != host {
			continue
		}
		found = append(found, igdService{kind: service.Type, control: control.String()})
	}
	for _, inner := range d.Devices {
		found = append(found, connections(inner, base, host)...)
	}
	return found
}

func isWANConnection(serviceType string) bool {
	switch serviceType {
	case "urn:schemas-upnp-org:service:WANIPConnection:1", "urn:schemas-upnp-org:service:WANIPConnection:2",
		"urn:schemas-upnp-org:service:WANPPPConnection:1":
		return true
	}
	return false
}

// ask calls GetExternalIPAddress of the service.
func (s igdService) ask(ctx context.Context) (netip.Addr, error) {
	const envelopeStart = `<?xml version="1.0"?><s:Envelope xmlns:s="http://schemas.xmlsoap.org/soap/envelope/" ` +
		`s:encodingStyle="http://schemas.xmlsoap.org/soap/encoding/"><s:Body><u:GetExternalIPAddress xmlns:u="`
	call := envelopeStart + s.kind + `"></u:GetExternalIPAddress></s:Body></s:Envelope>`
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, s.control, strings.NewReader(call))
	if err != nil {
		return netip.Addr{}, networkError(err)
	}
	req.Header.Set("Content-Type", `text/xml; charset="utf-8"`)
	req.Header.Set("SOAPAction", `"`+s.kind+`#GetExternalIPAddress"`)
	body, _, err := fetch(newClient(nil, IPv4), req, maxBody)
	if err != nil {
		return netip.Addr{}, err
	}
	return readSOAP(body)
}

// readSOAP returns the address in the response.
func readSOAP(body string) (netip.Addr, error) {
	var envelope struct {
		Address string `xml:"Body>GetExternalIPAddressResponse>NewExternalIPAddress"`
		Fault   string `xml:"Body>Fault>detail>UPnPError>errorDescription"`
	}
	if err := xml.Unmarshal([]byte(body), &envelope); err != nil {
		return netip.Addr{}, fail(NotAddress, "expected a SOAP envelope, got %s", excerpt(body))
	}
	if envelope.Fault != "" {
		return netip.Addr{}, fail(Refused, "the router responds with %s", excerpt(envelope.Fault))
	}

	text := strings.TrimSpace(envelope.Address)
	if text == "" {
		return netip.Addr{}, fail(NoAnswer, "%w", errDisconnected)
	}
	a, err := netip.ParseAddr(text)
	if err != nil {
		return netip.Addr{}, fail(NotAddress, "expected one address, got %s", excerpt(text))
	}
	return externalAddress(a)
}
