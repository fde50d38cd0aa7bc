package updateurl

import (
	"net/url"
	"slices"
	"strings"
	"time"
)

const (
	day          = 24 * time.Hour
	usualRefresh = 25 * day // within a month, and rare enough for services that count calls without a change
)

// service has all that differs between services. The guide's table is generated from it.
type service struct {
	name    string
	servers []string // whole host names, because customers have names in the same domains
	example string   // a URL with each family that the service takes
	note    string   // for the guide

	answers      []answer // beside the return codes; the first that matches decides
	isLenient    bool     // its answers are guesses, so an address in them means nothing
	takesNotices bool     // it shows texts to people

	refresh    time.Duration // after which an unchanged address is sent again; 0: never
	minRefresh time.Duration // below which the service calls that abuse

	families   families
	ipv4, ipv6 parameter
	hostList   string // the parameter that can have several hosts
	password   string // the parameter for the password, if the service ignores the header Authorization
}

// families says how a service takes the addresses of both families.
type families int

const (
	inOneCall families = iota
	inTwoCalls
	onlyIPv4
)

// parameter is where a service reads the address of a family. If that is not known for IPv4, no call can be made without IPv4.
type parameter struct {
	names []string // the first is used where one must be added
	keep  string   // the value that leaves the record as it is; empty if omitting the parameter does that
}

// namedServices returns the services that are recognized by the host of their URL.
func namedServices() []service {
	return []service{{
		name: "deSEC", servers: []string{"update.dedyn.io", "update4.dedyn.io", "update6.dedyn.io"},
		example: "https://update.dedyn.io/?hostname=NAME&myipv4={ipv4}&myipv6={ipv6}",
		note:    "`username` is the domain, and `password` the token.",
		refresh: usualRefresh, hostList: "hostname",
		ipv4: parameter{[]string{"myipv4", "myip", "ip"}, "preserve"}, ipv6: parameter{[]string{"myipv6", "ipv6"}, "preserve"},
	}, {
		name: "DuckDNS", servers: []string{"www.duckdns.org", "duckdns.org"},
		example: "https://www.duckdns.org/update?domains=NAME&token=TOKEN&ip={ipv4}&ipv6={ipv6}",
		refresh: usualRefresh, hostList: "domains",
		ipv4: parameter{[]string{"ip"}, placeholder6}, ipv6: parameter{names: []string{"ipv6"}},
	}, {
		name: "dy.fi", servers: []string{"www.dy.fi", "dy.fi"},
		example:  "https://www.dy.fi/nic/update?hostname=NAME",
		note:     "Needs `username` and `password`. It takes the IPv4 address of the connection.",
		hostList: "hostname", families: onlyIPv4,
		refresh: 5*day + 12*time.Hour, minRefresh: 5 * day, // a name expires after 7 days
	}, {
		name: "Dynu", servers: []string{"api.dynu.com"},
		example: "https://api.dynu.com/nic/update?hostname=NAME&myip={ipv4}&myipv6={ipv6}",
		note:    "Needs `username` and `password`. For a name in your own domain, write `hostname=DOMAIN&alias=HOST`.",
		refresh: usualRefresh, hostList: "hostname",
		ipv4: parameter{[]string{"myip"}, "no"}, ipv6: parameter{[]string{"myipv6"}, "no"},
	}, {
		name: "dynv6", servers: []string{"dynv6.com", "ipv4.dynv6.com", "ipv6.dynv6.com"},
		example: "https://dynv6.com/api/update?zone=NAME&token=TOKEN&ipv4={ipv4}&ipv6={ipv6}",
		note:    "For a prefix, append its length, as in `{ipv6}/56`.",
		answers: []answer{
			success(`^addresses (updated|unchanged)`, "the service has the address"),
			refusal(`^invalid authentication token`, "the token is wrong"),
			refusal(`^zone not found`, "the account has no such zone"),
		},
		refresh: usualRefresh, ipv4: parameter{names: []string{"ipv4", "myip"}},
	}, {
		name: "FreeDNS", servers: []string{"sync.afraid.org", "v6.sync.afraid.org", "freedns.afraid.org"},
		example: "https://sync.afraid.org/u/TOKEN/?address={ipv4}",
		note:    "An AAAA record has its own token, so add a second Secret with `{ipv6}`.",
		answers: []answer{
			success(`^updated `, "updated"),
			success(`^no ip change detected|^error: address \S+ has not changed`, "unchanged"),
			refusal(`^error: (unable to locate this record|invalid update url)`, "the token is wrong, or its record was deleted"),
			failure(`^error`, "the service reports an error"),
		},
		refresh: usualRefresh,
	}, {
		name: "Hurricane Electric", servers: []string{"dyn.dns.he.net"},
		example: "https://dyn.dns.he.net/nic/update?hostname=NAME&myip={ipv4},{ipv6}",
		note:    "`username` is the name, and `password` the key of both records. Each family gets its own call.",
		answers: []answer{failure(`^interval\b`, "interval (the last update was too recent)")},
		refresh: usualRefresh, families: inTwoCalls, ipv4: parameter{[]string{"myip"}, placeholder6},
	}, {
		name: "Namecheap", servers: []string{"dynamicdns.park-your-domain.com"},
		example: "https://dynamicdns.park-your-domain.com/update?host=HOST&domain=DOMAIN&ip={ipv4}",
		note:    "Needs `password`. It has no IPv6.",
		answers: []answer{
			success(`<ErrCount>0</ErrCount>`, "no errors"),
			refusal(`<Err1>(passwords do not match|wrong password)`, "the password is wrong"),
			refusal(`<Err1>(domain name not found|no records updated)`, "the account has no such domain or host"),
			failure(`<ErrCount>`, "the service reports an error"),
		},
		refresh: usualRefresh, families: onlyIPv4, password: "password",
	}, {
		name: "No-IP", servers: []string{"dynupdate.no-ip.com", "dynupdate.noip.com"},
		example: "https://dynupdate.no-ip.com/nic/update?hostname=NAME&myip={ipv4},{ipv6}",
		note:    "Needs `username` and `password` of a DDNS key. You must confirm a free name on its site each month.",
		refresh: usualRefresh, hostList: "hostname", ipv4: parameter{[]string{"myip"}, placeholder6},
	}}
}

// otherServices returns the kinds of services that are recognized by the form of their request.
func otherServices() (dyndns2, messages, unknown service) {
	dyndns2 = service{
		name: "others with dyndns2", example: "https://SERVER/nic/update?hostname=NAME&myip={ipv4}",
		note:    "Need `username` and `password`. Add `{ipv6}` as the service describes it.",
		refresh: usualRefresh, hostList: "hostname",
	}
	messages = service{
		name: "ntfy and other messages", servers: []string{"ntfy.sh"}, example: "https://ntfy.sh/TOPIC",
		note:    "Any other URL with `post`, or with a parameter `message` or `text`.",
		answers: append(commonErrors(), success(``, "")), isLenient: true, takesNotices: true,
	}
	unknown = service{
		name: "all others", note: "They may need [the key `success`](#when-a-url-is-called).",
		answers: append(commonErrors(), commonWords()...), isLenient: true, refresh: usualRefresh, hostList: "hostname",
	}
	return dyndns2, messages, unknown
}

// serviceOf returns the service of a URL and the text that is posted to it.
func serviceOf(u *url.URL, post string) service {
	host := strings.TrimSuffix(strings.ToLower(u.Hostname()), ".")
	for _, s := range namedServices() {
		if slices.Contains(s.servers, host) {
			return s
		}
	}
	dyndns2, messages, unknown := otherServices()
	switch query := u.Query(); {
	case strings.HasSuffix(u.Path, "/nic/update"):
		return dyndns2
	case slices.Contains(messages.servers, host) || post != "" || query.Has("message") || query.Has("text"):
		return messages
	}
	return unknown
}
