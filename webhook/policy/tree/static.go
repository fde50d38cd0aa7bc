package tree

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/webhook/claim/privateip"
	"github.com/spokedns/spokedns/webhook/policy/recordvalue"
)

// Static has fixed addresses, or one host name.
type Static []string

func (s Static) traits() Traits {
	values, _, _ := recordvalue.ParseTargets(s)
	v := ValueOf(values)
	t := Traits{Text: strings.Join(s, ", "), Values: values, MayBePrivate: slices.ContainsFunc(values, privateip.IsText)}
	t.lacksIPv6 = len(v.Families[IPv4].Addresses) > 0 && len(v.Families[IPv6].Addresses) == 0
	if len(values) > 0 && max(len(v.Families[IPv4].Addresses), len(v.Families[IPv6].Addresses)) < 2 {
		t.whySingle = "requires several static addresses of one family, or a place in first or all, " +
			"because a name's last address is never removed"
	}
	return t
}

func (s Static) validate(v validation) {
	_, bad, err := recordvalue.ParseTargets(s)
	if err != nil && (len(s) > 1 || !recordvalue.LooksLikeHost(s[0])) { // warn reports the others
		v.Add(fmt.Sprintf("%s[%d]", v.path, bad), s[bad], err.Error())
	}
}

func (s Static) warn(v validation) {
	if _, bad, err := recordvalue.ParseTargets(s); err != nil {
		v.Add(fmt.Sprintf("%s.static[%d]", v.path, bad), s[bad], err.Error())
	}
}

func (s Static) observe(n *Node) {
	if len(n.Values) > 0 {
		n.read(Reading{Value: ValueOf(n.Values)})
	} else if _, bad, err := recordvalue.ParseTargets(s); err != nil {
		n.read(Reading{Value: Unknown(fmt.Sprintf("%q is no target: %v", s[bad], err))})
	}
}

func (Static) derive(n *Node, q query) Value { return n.valueOfSource(q) }

// IsHostName reports whether the target is a fixed host name.
func (t Target) IsHostName() bool { return ValueOf(t.Traits().Values).Host != "" }
