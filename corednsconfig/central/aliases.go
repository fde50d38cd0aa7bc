package central

import (
	"net"
	"slices"
	"strconv"
)

// markLookups gives a block's own lookups the metadata by which onlyLookups selects them. The query of a client cannot have metadata.
func (f *corefileWriter) markLookups() {
	f.line("metadata")
	f.open("view zone")
	f.line("expr true")
	f.close()
}

// onlyLookups limits a block to CoreDNS's own lookups for the targets of aliases.
func (f *corefileWriter) onlyLookups() {
	f.open("view aliases")
	f.line("expr metadata('view/name') == 'zone'")
	f.close()
}

// aliasesBetweenZones writes the server block that resolves targets in another of the landscape's zones. The etcd plugin would follow a
// cycle of such aliases until it runs out of memory, whereas forwarded queries have a timeout and a limit.
func (f *corefileWriter) aliasesBetweenZones(l Landscape, s Server) {
	f.line("")
	f.line("# The targets of aliases between zones. The limit ends a cycle.")
	f.open("%s", s.origins(l.Zones))
	f.common(s)
	f.onlyLookups()
	f.forwardToSelf(s)
	f.close()
}

// outsideAliases writes the server block that resolves the targets of aliases outside the zones.
func (f *corefileWriter) outsideAliases(s Server) {
	f.line("")
	f.line("# The targets of aliases. Queries of clients for these names are refused.")
	f.open("%s", s.origins([]string{"."}))
	f.common(s)
	f.onlyLookups()
	f.line("rewrite continue rcode regex .* SERVFAIL REFUSED") // the answer then has the alias alone, which most resolvers can follow
	f.line("rewrite continue rcode regex .* NXDOMAIN REFUSED")
	f.forwardLookups(s.ResolvConf)
	f.close()
}

// wildcardAliases writes the server block that resolves the target of a wildcard. CoreDNS looks up a target at the port of the query,
// where the block for wildcards would replace its first label.
func (f *corefileWriter) wildcardAliases(s Server, hostZones []string) {
	f.line("")
	f.line("# The targets of wildcards that are aliases.")
	f.open("%s", origins("", append(slices.Clip(hostZones), "."), s.WildcardPort))
	f.line("bind 127.0.0.1")
	f.onlyLookups()
	f.forwardToSelf(s)
	if s.ResolvConf != "" && len(s.Upstreams) == 0 {
		f.forwardLookups(s.ResolvConf)
	}
	f.close()
}

func (f *corefileWriter) forwardLookups(resolvConf string) {
	f.open("forward . %s", resolvConf)
	f.line("max_concurrent 1000")
	f.line("prefer_udp") // repeats a truncated query over TCP
	f.line("failover SERVFAIL REFUSED")
	f.line("failfast_all_unhealthy_upstreams")
	f.close()
}

// forwardToSelf sends lookups to the port for clients. Those that it refuses continue at the next forward, if there is one.
func (f *corefileWriter) forwardToSelf(s Server) {
	host := "127.0.0.1"
	if len(s.Bind) > 0 {
		host = s.Bind[0]
	}
	f.open("forward . %s", net.JoinHostPort(host, strconv.Itoa(s.Port)))
	// The limit only ends a cycle of aliases if no query is repeated, whether after a timeout or after a truncated response.
	f.line("max_concurrent 100")
	f.line("max_connect_attempts 1")
	f.line("force_tcp")
	f.line("max_fails 0")
	f.line("next REFUSED")
	f.close()
}
