package stack

import (
	"fmt"
	"strings"
)

// RFC2136Backend returns the backend of a view in the webhook's configuration, as one line of YAML.
func RFC2136Backend(key TSIGKey, servers ...string) string {
	var quoted []string
	for _, server := range servers {
		quoted = append(quoted, fmt.Sprintf("%q", server))
	}
	return fmt.Sprintf("rfc2136: {servers: [%s], tsig: {name: %s, algorithm: %s, secret: %q}}",
		strings.Join(quoted, ", "), key.Name, key.Algorithm, key.Secret)
}

// EtcdBackend is like RFC2136Backend, for an etcd without TLS and users. It uses the default prefix of CoreDNSConfig.
func EtcdBackend(e *Etcd) string {
	return fmt.Sprintf("etcd: {endpoints: [%q], prefix: /skydns}", e.Endpoint)
}
