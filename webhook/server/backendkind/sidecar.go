package backendkind

import (
	"net"
	"net/url"

	"github.com/spokedns/spokedns/webhook/backend/chain"
	"github.com/spokedns/spokedns/webhook/config"
)

// UsesSidecar reports whether a backend connects to a provider in the webhook's own pod.
func UsesSidecar(settings config.Settings) bool {
	c, isChain := settings.(*chain.Config)
	if !isChain {
		return false
	}
	if c.Provider != "" && c.URL == "" {
		return true
	}
	address, err := url.Parse(c.URL)
	if err != nil {
		return false
	}
	return address.Scheme == "unix" || address.Hostname() == "localhost" || net.ParseIP(address.Hostname()).IsLoopback()
}
