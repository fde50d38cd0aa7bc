package tenancy

import (
	"slices"
	"strings"
)

// Title is what one namespace owns as a whole: all records of a name, or a part of them. It is the name, followed by a space and the part
// if it has one. Titles are stored.
type Title string

// The parts of a name that have their own titles.
const (
	mail      = " mail"      // the MX records of an apex
	text      = " text"      // the TXT records of an apex, which serve mail and other uses
	challenge = " challenge" // the records with which the wildcard of an apex answers for _acme-challenge
)

// IsApex reports whether a name is that of a zone.
type IsApex func(name string) bool

// TitlesOf returns the titles that a namespace needs to publish a record. The first one has all records of that name and type.
func TitlesOf(name, typ string, isApex IsApex) []Title {
	above, isWildcard := strings.CutPrefix(name, "*.")
	switch {
	case isWildcard && !DirectsClients(typ) && isApex(above):
		return []Title{Title(name), Title(name + challenge)}
	case typ == "MX" && isApex(name):
		return []Title{Title(name + mail)}
	case typ == "TXT" && isApex(name):
		return []Title{Title(name + text)}
	}
	return []Title{Title(name)}
}

// TitlesAt returns all titles that the records of a name can need. The first one has its addresses.
func TitlesAt(name string, isApex IsApex) []Title {
	switch above, isWildcard := strings.CutPrefix(name, "*."); {
	case !isApex(above):
		return []Title{Title(name)}
	case isWildcard:
		return []Title{Title(name), Title(name + challenge)}
	}
	return []Title{Title(name), Title(name + mail), Title(name + text)}
}

// DirectsClients reports whether clients connect to the values of a type when they open its name.
func DirectsClients(typ string) bool { return typ == "A" || typ == "AAAA" || typ == "HTTPS" }

// Name returns the name of the title's records.
func (t Title) Name() string {
	name, _, _ := strings.Cut(string(t), " ")
	return name
}

// String describes the title for users.
func (t Title) String() string {
	switch string(t[len(t.Name()):]) {
	case mail:
		return "the MX record set of " + t.Name()
	case text:
		return "the TXT record set of " + t.Name()
	}
	return t.Name()
}

// Guard lists the titles whose owners also own another title. Whoever answers _acme-challenge.www.example.org can get a certificate for
// www.example.org, and so can whoever has *.www.example.org.
type Guard struct {
	Titles []Title // the one with the best right comes first
	// Prevails means that their owners get the title even if another namespace had it first. Otherwise, only the first one that has an
	// owner counts.
	Prevails bool
}

// Guard returns who owns the title, besides the namespaces that request it.
func (t Title) Guard(isApex IsApex) Guard {
	name := t.Name()
	host, part := HostAbove(name), string(t[len(name):])
	for inner := name; host != "" && inner != host; _, inner, _ = strings.Cut(inner, ".") {
		if isApex(inner) { // a zone such as _domainkey.example.org belongs to no host above it
			host = ""
		}
	}
	above, isWildcard := strings.CutPrefix(name, "*.")
	switch {
	case part == text:
		return Guard{Titles: []Title{Title(name + mail), Title(name)}}
	case host != "" && !isApex(host): // a wildcard only has another owner than its host if it came first
		return Guard{Titles: []Title{Title("*." + host), Title(host)}, Prevails: true}
	case host != "" && isForMail(strings.TrimSuffix(name, "."+host)):
		return Guard{Titles: []Title{Title(host + mail), Title(host)}}
	case host != "":
		return Guard{Titles: []Title{Title(host), Title("*." + host)}, Prevails: true}
	case isWildcard && (part == challenge || !isApex(above)):
		return Guard{Titles: []Title{Title(above)}}
	}
	return Guard{}
}

// HostOf returns the host whose owner has a record by default: www.example.org for _acme-challenge.www.example.org.
func HostOf(name, typ string, isApex IsApex) string {
	titles := TitlesOf(name, typ, isApex)
	title := titles[len(titles)-1]
	for guard := title.Guard(isApex); guard.Titles != nil; guard = title.Guard(isApex) {
		title = slices.MinFunc(guard.Titles, func(a, b Title) int { return len(a) - len(b) }) // the host, and not its wildcard
	}
	return title.Name()
}

// HostAbove returns what follows the last label that begins with an underscore: www.example.org for _443._tcp.www.example.org. It returns
// "" for a host name.
func HostAbove(name string) string {
	tail := name[strings.LastIndex(name, "._")+1:]
	if !strings.HasPrefix(tail, "_") {
		return ""
	}
	_, host, _ := strings.Cut(tail, ".")
	return host
}

// isForMail reports whether the labels before an apex are known to serve only mail. Unknown ones may prove control of the domain to a
// certificate authority.
func isForMail(labels string) bool {
	for _, service := range []string{
		"_dmarc", "_domainkey", "_spf", "_bimi", "_mta-sts", "_smtp._tls", "_amazonses", "_autodiscover._tcp", "_jmap._tcp",
		"_submission._tcp", "_submissions._tcp", "_imap._tcp", "_imaps._tcp", "_pop3._tcp", "_pop3s._tcp",
	} {
		if labels == service || strings.HasSuffix(labels, "."+service) {
			return true
		}
	}
	return false
}
