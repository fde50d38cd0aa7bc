package policy

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/internal/pattern"
	"github.com/spokedns/spokedns/internal/setting"
	"github.com/spokedns/spokedns/webhook/policy/recordvalue"
)

// Names defines which objects may publish which names. By default, a name belongs to the namespace that had it first.
type Names struct {
	Exclusive    *bool   `yaml:"exclusive" help:"a name belongs to one namespace: the one that published it, or else that of the oldest object that requests it; on by default"`
	KnownClasses bool    `yaml:"knownClasses" help:"names of an Ingress are held if its class does not exist in the cluster, because a misspelt class could publish them in the wrong view. In clusters without IngressClasses, every class is allowed"`
	Allow        []Grant `yaml:"allow" help:"which namespaces may publish which names; if it is set, no other names are allowed"`
	// TakeOver is omitted from JSON, because it has no effect on the rules, whose fingerprints are stored.
	TakeOver []Takeover `yaml:"takeOver" json:"-" help:"names whose existing records are taken over once, if these have no owner"`
	// FromCertificates is omitted from JSON if it is false, so that it does not change the stored fingerprints of other configurations.
	FromCertificates bool `yaml:"fromCertificates" json:",omitempty" help:"treat cert-manager's solvers, and hosts that are only under tls or in a listener, like all other requests, as external-dns does"`
}

// Grant allows namespaces to publish names.
type Grant struct {
	Namespaces      []string          `yaml:"namespaces" help:"namespaces of the objects; * for any characters; empty: all"`
	NamespaceLabels map[string]string `yaml:"namespaceLabels" help:"labels the namespace must have, all of them; * for any value"`
	Hosts           []string          `yaml:"hosts" help:"host names; {{namespace}} is that of the object, *.example.org covers every name below example.org, and with a backslash before it only the wildcard"`
	Shared          bool              `yaml:"shared" help:"these namespaces may publish one name together, even if names are exclusive"`
}

// AreExclusive reports whether each name belongs to one namespace.
func (n Names) AreExclusive() bool { return n.Exclusive == nil || *n.Exclusive }

// NeedObjects reports whether a setting was chosen that only works if the webhook watches objects.
func (n Names) NeedObjects() bool { return n.Exclusive != nil && *n.Exclusive || n.Allow != nil }

// ReadsLabels reports whether a grant depends on the labels of namespaces.
func (n Names) ReadsLabels() bool {
	return slices.ContainsFunc(n.Allow, func(g Grant) bool { return len(g.NamespaceLabels) > 0 })
}

func (n Names) validate(path string, errs *setting.Errors) {
	validateTakeovers(path+".takeOver", n.TakeOver, errs)
	for i, g := range n.Allow {
		path := fmt.Sprintf("%s.allow[%d]", path, i)
		for j, s := range g.Namespaces {
			if s == "" || !recordvalue.ConsistsOf(s, "abcdefghijklmnopqrstuvwxyz0123456789-*") {
				errs.Add(fmt.Sprintf("%s.namespaces[%d]", path, j), s,
					"must be the name of a namespace: lower-case letters, digits and hyphens; * matches any characters")
			}
		}
		if _, ok := g.NamespaceLabels[""]; ok {
			errs.Add(path+".namespaceLabels", "", "must have a key before the colon")
		}
		if len(g.Hosts) == 0 {
			errs.Add(path+".hosts", "",
				`must be the names that may be published: [www.example.org, "*.{{namespace}}.example.org"], or ["*"] for all`)
		}
		for j, h := range g.Hosts {
			if err := validateHostPattern(h); err != nil {
				errs.Add(fmt.Sprintf("%s.hosts[%d]", path, j), h, err.Error())
			}
		}
		if g.Shared && !n.AreExclusive() {
			errs.Add(path+".shared", "true", "has no effect without names.exclusive, because every name is shared then")
		}
	}
}

func validateHostPattern(text string) error {
	const exampleNamespace = "namespace"
	_, err := hostsOf(text, exampleNamespace)
	if err == nil && !matchesHosts(pattern.In(exampleNamespace, strings.TrimPrefix(text, literalStar+"."))) {
		err = errHostGlob
	}
	if err != nil && strings.Contains(text, "{{") {
		return errors.New("must be a host name, in which {{namespace}} is the only placeholder: \"*.{{namespace}}.example.org\"")
	}
	return err
}

// literalStar begins an entry of Grant.Hosts that only matches the wildcard itself, and not the names below it.
const literalStar = `\*`

// ParseHosts returns the pattern for a text in the form of Grant.Hosts, but without a placeholder.
func ParseHosts(text string) (pattern.Pattern, error) {
	if strings.Contains(text, "{{") {
		return pattern.Pattern{}, errHostGlob
	}
	const noNamespace = ""
	return hostsOf(text, noNamespace)
}

// hostsOf returns the pattern for an entry of Grant.Hosts in a namespace.
func hostsOf(text, namespace string) (pattern.Pattern, error) {
	text = pattern.In(namespace, text)
	if host, isWildcard := strings.CutPrefix(text, literalStar+"."); isWildcard && !strings.Contains(host, "*") {
		_, err := parseHostGlob(host)
		return pattern.Literal("*." + strings.TrimSuffix(strings.ToLower(host), ".")), err
	}
	return parseHostGlob(text)
}
