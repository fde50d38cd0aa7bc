// Package etcdlint checks the keys of CoreDNS's etcd plugin. It finds those that CoreDNS does not answer with, or
// answers differently than their author may expect, and describes how to correct them.
//
// The findings describe CoreDNS 1.15, and were tested with it.
package etcdlint

import (
	"cmp"
	"encoding/json"
	"net/netip"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/internal/dnsname"
)

// The path of a key is a DNS name in reverse. A name with several records has a key for each, which ends with an identifier. CoreDNS
// answers a query with all keys below the name's path, including those of subdomains, unless the field group of the values separates them.

// Key is a key in etcd.
type Key struct {
	Name   string // for example "/skydns/org/example/www/1"
	Value  []byte
	Leased bool // it is deleted when its lease expires
}

// Finding is a problem with a key or a zone.
type Finding struct {
	Key      string   `json:"key"`
	Code     Code     `json:"code"`
	Severity Severity `json:"severity"`
	Detail   string   `json:"detail,omitempty"` // details about this key, for example "the label any"
	Effect   string   `json:"effect"`           // what CoreDNS does
	Remedy   string   `json:"remedy"`
}

// Layout is the part of CoreDNS's configuration that defines where its keys are.
type Layout struct {
	Path  string   // start of all keys, as in the Corefile: "/skydns"
	Zones []string // zones of the Corefile, in lower case, without a trailing dot
}

// Lint checks the keys, in any order but without duplicates. Findings are sorted by decreasing severity.
func Lint(l Layout, keys []Key) []Finding {
	r := linter{
		Layout: l, parents: make(map[string]struct{}, len(keys)), names: make(map[string]*nameKeys, len(keys)), zones: map[string]*zoneKeys{},
	}
	for _, origin := range l.Zones {
		r.zones[origin] = &zoneKeys{}
	}
	for _, k := range keys {
		r.addParents(k.Name)
	}

	for _, k := range keys {
		r.checkKey(k)
	}
	r.checkNames()
	r.checkZones()

	slices.SortFunc(r.findings, func(a, b Finding) int {
		return cmp.Or(cmp.Compare(b.Severity, a.Severity), cmp.Compare(a.Code, b.Code), cmp.Compare(a.Key, b.Key))
	})
	return r.findings
}

// linter is the state of one call of Lint.
type linter struct {
	Layout
	parents   map[string]struct{}  // paths below which there are keys
	names     map[string]*nameKeys // names with records
	ungrouped []ungrouped          // records without a group
	zones     map[string]*zoneKeys
	findings  []Finding
}

// nameKeys has a key for each kind of record of a DNS name: the first record, an alias, an address. It is "" if there is none.
type nameKeys struct{ first, alias, address string }

// ungrouped is a record without a group. CoreDNS also returns it in answers for the names above its own.
type ungrouped struct{ name, key string }

// zoneKeys records which of its own keys a zone has.
type zoneKeys struct {
	hasKeys        bool // any keys
	hasGroupAtApex bool // a placeholder with a group at the zone's name
	hasApexKey     bool // a key below dns/apex
	hasNameServer  bool // a key below dns/ns
}

func (r *linter) addFinding(key string, code Code, detail string) {
	m := meanings()[code]
	r.findings = append(r.findings, Finding{Key: key, Code: code, Severity: m.severity, Detail: detail, Effect: m.effect, Remedy: m.remedy})
}

// addParents records all paths above a key.
func (r *linter) addParents(key string) {
	for slash := strings.LastIndexByte(key, '/'); slash > 0; slash = strings.LastIndexByte(key[:slash], '/') {
		parent := key[:slash]
		if _, known := r.parents[parent]; known {
			return // the paths above it are known, too
		}
		r.parents[parent] = struct{}{}
	}
}

// checkKey checks a single key, and records what the checks of names and zones need.
func (r *linter) checkKey(k Key) {
	rest, below := strings.CutPrefix(k.Name, r.Path+"/")
	if !below {
		r.addFinding(k.Name, Outside, "it is not below "+r.Path)
		return
	}
	var s service
	err := json.Unmarshal(k.Value, &s)
	if err != nil {
		r.addFinding(k.Name, Malformed, err.Error())
	}

	// The path org/example/www/$a-01 has the name www.example.org. The webhook appends the element with "$" to identify a record.
	labels := strings.Split(rest, "/")
	slices.Reverse(labels)
	fromWebhook := strings.HasPrefix(labels[0], "$") && len(labels) > 1
	if fromWebhook {
		labels = labels[1:]
	}
	canBeQueried := r.checkPath(k.Name, labels)
	if !canBeQueried || err != nil {
		return
	}

	name := strings.Join(labels, ".")
	zone := r.zoneOf(name)
	if zone == "" {
		r.addFinding(k.Name, Outside, "no zone holds "+name)
		return
	}
	if k.Leased {
		r.addFinding(k.Name, Leased, "")
	}
	// CoreDNS prefers the keys below a path to the path itself, except for PTR records.
	if _, hasKeysBelow := r.parents[k.Name]; hasKeysBelow && !dnsname.Reverse(name) {
		r.addFinding(k.Name, Hidden, "")
	}
	r.checkEntry(newEntry(k.Name, name, zone, s, fromWebhook))
}

// checkPath checks the labels of a key, and reports whether clients can query its name.
func (r *linter) checkPath(key string, labels []string) bool {
	valid := true
	length := -1 // the first label has no dot before it
	for _, label := range labels {
		length += 1 + len(label)
		switch {
		case label == "":
			r.addFinding(key, NoName, "a label is empty")
			return false
		case len(label) > 63:
			r.addFinding(key, NoName, "the label "+label+" is longer than 63 bytes")
			return false
		case label == "*" || label == "any":
			r.addFinding(key, Wildcard, "the label "+label)
			valid = false
		case strings.ToLower(label) != label:
			r.addFinding(key, UpperCase, "the label "+label)
			valid = false
		}
	}
	if length > 253 {
		r.addFinding(key, NoName, "the name is longer than 253 bytes")
		return false
	}
	return valid
}

// entry is a key with a valid path and value.
type entry struct {
	service
	key      string
	pathName string // the name in the key's path, without the identifier that the webhook appends
	owner    string // the name that the record belongs to
	origin   string // the name of its zone

	fromWebhook bool
	isAddress   bool // Host is an IP address
	// A placeholder is in no answer. It keeps CoreDNS from answering for its name with the records below it.
	isPlaceholder bool
	// The key is in dns/apex, where CoreDNS looks for the addresses of the zone's own name.
	isForApex bool
}

func newEntry(key, pathName, origin string, s service, fromWebhook bool) entry {
	e := entry{service: s, key: key, pathName: pathName, owner: pathName, origin: origin, fromWebhook: fromWebhook}
	if !fromWebhook { // targetstrip is the number of labels in the identifier: with 1, x1.www.example.org belongs to www.example.org
		e.owner = strip(pathName, s.TargetStrip)
	}
	address, err := netip.ParseAddr(s.Host)
	e.isAddress = err == nil && address.Zone() == ""

	// CoreDNS omits an alias to the queried name itself.
	isAliasToItself := s.Port == noService && !e.isAddress && s.Host == e.owner
	isApexAliasToItself := fromWebhook && pathName == "apex.dns."+origin && s.Host == origin
	e.isPlaceholder = isAliasToItself || isApexAliasToItself

	e.isForApex = dnsname.InZone(pathName, "apex.dns."+origin)
	if e.isForApex {
		e.owner = origin
	}
	return e
}

// isNameServer reports whether the key is in dns/ns, where CoreDNS looks for the zone's name servers.
func (e entry) isNameServer() bool { return dnsname.InZone(e.pathName, "ns.dns."+e.origin) }

func (e entry) hasHostName() bool { return e.Host != "" && !e.isAddress }

// isAlias reports whether the entry is a CNAME record, and not another record with a host name.
func (e entry) isAlias() bool {
	isServiceOrMail := e.Port > 0 || e.Mail
	isPointer := dnsname.Reverse(e.owner)
	if !e.hasHostName() || isServiceOrMail || isPointer {
		return false
	}
	return !dnsname.InZone(e.owner, "dns."+e.origin) // keys below dns describe the zone itself
}

// checkEntry checks the value of a key, and adds it to its zone and name.
func (r *linter) checkEntry(e entry) {
	r.addToZone(e)
	if e.hasHostName() && e.isNameServer() {
		r.addFinding(e.key, NameServer, "its host is "+e.Host)
	}
	if e.Host == "" && e.Text == "" {
		r.addFinding(e.key, Empty, "")
		return
	}

	r.checkHostWithText(e)
	hasPriorityOfWebhook := e.Priority == noService // the webhook sets it in addresses and aliases
	if e.TTL == 0 && !e.isPlaceholder && !hasPriorityOfWebhook {
		r.addFinding(e.key, NoTTL, "")
	}
	if e.hasHostName() {
		r.checkHostName(e)
	}
	if !e.isPlaceholder {
		r.addToName(e)
		r.checkAliasBesideAddress(r.names[e.owner])
	}
}

// addToZone records which of its own keys a zone has.
func (r *linter) addToZone(e entry) {
	z := r.zones[e.origin]
	z.hasKeys = true
	switch {
	case e.isForApex:
		z.hasApexKey = true
	case e.isNameServer():
		z.hasNameServer = true
	case e.pathName == e.origin && e.fromWebhook && e.Group != "":
		z.hasGroupAtApex = true
	}
}

// checkHostWithText reports a value with both a host and a text, of which CoreDNS returns only one. A PTR record may have both.
func (r *linter) checkHostWithText(e entry) {
	if e.Host == "" || e.Text == "" {
		return
	}
	if e.isAddress {
		r.addFinding(e.key, HostAndText, "")
	} else if !dnsname.Reverse(e.owner) {
		r.addFinding(e.key, NameAndText, "its host is "+e.Host)
	}
}

// checkHostName reports an invalid host name, and a PTR record that is not at the exact path of its address.
func (r *linter) checkHostName(e entry) {
	if !isName(e.Host) {
		r.addFinding(e.key, Host, "its host is "+e.Host)
	}
	if !e.isPlaceholder && belowAddress(e.pathName) {
		r.addFinding(e.key, Pointer, "")
	}
}

// addToName records a key for the checks that compare several keys.
func (r *linter) addToName(e entry) {
	n := r.names[e.owner]
	if n == nil {
		n = &nameKeys{first: e.key}
		r.names[e.owner] = n
	}
	switch {
	case e.isAddress:
		n.address = e.key
	case e.isAlias():
		n.alias = e.key
	}
	if e.Group == "" && e.owner != e.origin {
		r.ungrouped = append(r.ungrouped, ungrouped{name: e.owner, key: e.key})
	}
}

func (r *linter) checkAliasBesideAddress(n *nameKeys) {
	if n.alias != "" && n.address != "" {
		r.addFinding(n.alias, AliasBeside, "beside "+n.address)
		n.alias = "" // report it only once
	}
}

// checkNames reports names for which CoreDNS also returns the records of names below them.
func (r *linter) checkNames() {
	reported := map[string]bool{}
	for _, f := range r.ungrouped {
		origin := r.zoneOf(f.name)
		for ancestor := dnsname.Parent(f.name); ancestor != origin && dnsname.InZone(ancestor, origin); ancestor = dnsname.Parent(ancestor) {
			if n := r.names[ancestor]; n != nil && !reported[ancestor] {
				reported[ancestor] = true
				r.addFinding(n.first, Below, ancestor+" is answered with "+f.key+", among others")
			}
		}
	}
}

// checkZones reports zones without keys for their own addresses or name servers.
func (r *linter) checkZones() {
	for origin, z := range r.zones {
		labels := strings.Split(origin, ".")
		slices.Reverse(labels)
		dir := r.Path + "/" + strings.Join(labels, "/")
		switch {
		case !z.hasKeys:
			continue
		case !z.hasApexKey && !z.hasGroupAtApex:
			r.addFinding(dir+"/dns/apex", NoApex, origin)
		case !z.hasApexKey: // the group makes the answer correct, but CoreDNS reads the whole zone for it
			r.addFinding(dir+"/dns/apex", SlowApex, origin)
		}
		if !z.hasNameServer {
			r.addFinding(dir+"/dns/ns", NoNameServer, origin)
		}
	}
}

// zoneOf returns the longest zone that contains the name.
func (r *linter) zoneOf(name string) string {
	longest := ""
	for _, zone := range r.Zones {
		if dnsname.InZone(name, zone) && len(zone) > len(longest) {
			longest = zone
		}
	}
	return longest
}

// noService is the port or priority of a value that is not meant as a service record.
const noService = -1

// service is the value of a key, as in the etcd plugin.
type service struct {
	Host        string `json:"host"`
	Port        int    `json:"port"`
	Priority    int    `json:"priority"`
	Weight      int    `json:"weight"`
	Text        string `json:"text"`
	Mail        bool   `json:"mail"`
	TTL         uint32 `json:"ttl"`
	TargetStrip int    `json:"targetstrip"`
	Group       string `json:"group"`
}

// belowAddress reports whether the name is below the reverse name of a single address.
func belowAddress(name string) bool {
	const ipv4Labels, ipv6Labels = 4, 32
	labels := strings.Count(name, ".") - 1 // without the two of in-addr.arpa or ip6.arpa
	if dnsname.InZone(name, "in-addr.arpa") {
		return labels > ipv4Labels
	}
	return dnsname.InZone(name, "ip6.arpa") && labels > ipv6Labels
}

// strip removes the first n labels of a name. A name with n labels or fewer is returned unchanged.
func strip(name string, n int) string {
	rest := name
	for range n {
		rest = dnsname.Parent(rest)
		if rest == "" {
			return name
		}
	}
	return rest
}

// isName reports whether a host is a valid host name. "$" is valid, because the webhook puts a label with it before the
// hosts of mail and service records.
func isName(host string) bool {
	host = strings.TrimSuffix(host, ".")
	if host == "" {
		return true // the root, which means "no host" (RFC 7505, RFC 2782)
	}
	last := host[strings.LastIndexByte(host, '.')+1:]
	endsWithNumber := strings.Trim(last, "0123456789") == ""
	if len(host) > 253 || endsWithNumber {
		return false
	}
	for label := range strings.SplitSeq(host, ".") {
		if label == "" || len(label) > 63 || strings.Trim(strings.ToLower(label), "abcdefghijklmnopqrstuvwxyz0123456789-_$") != "" {
			return false
		}
	}
	return true
}
