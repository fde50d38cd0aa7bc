package finding

import (
	"fmt"
	"net/netip"
	"regexp"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/internal/idn"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/claim/annotation"
)

// checkValue returns what is wrong with the value of one of external-dns's annotations, or that it hides hosts.
func (k Keys) checkValue(c *claim.Claim, key string) (Kind, string) {
	_, name := k.split(key)
	value := c.Annotations[key]
	kind, text := Mistake, requirement(c, name, value)
	switch {
	case name == "controller" && isOptOut(c, value):
		kind, text = ForOthers, "external-dns ignores the object"
	case name == "ttl" && value != "" && !annotation.IsTTL(value):
		kind, text = InvalidTTL, "must be a positive number of seconds, or a duration such as 5m"
	case text == "" && name == "ingress-hostname-source" && len(c.Hosts) == 0:
		if text = "that leaves the object without a host name"; strings.EqualFold(value, "annotation-only") {
			kind = ForOthers // a common way to turn DNS off for one Ingress
		}
	case text == "" && key == k.hostnameSourceKey(c) && k.hiddenBySource(c, value) != "":
		kind, text = ForOthers, "external-dns ignores "+k.hiddenBySource(c, value)
	case text == "":
		return None, ""
	}
	return kind, fmt.Sprintf("is %.200q: %s", value, text)
}

// requirement returns the requirement that a value does not meet, or "".
func requirement(c *claim.Claim, name, value string) string {
	choices := map[string][]string{
		"access":                  {"public", "private"},
		"endpoints-type":          {"NodeExternalIP", "HostIP"},
		"ingress-hostname-source": {"defined-hosts-only", "annotation-only"},
		"gateway-hostname-source": {"defined-hosts-only", "annotation-only"},
	}[name]
	isChosen := func(choice string) bool { return strings.EqualFold(choice, value) }
	switch {
	case name == "internal-hostname" && c.Kind != "service":
		return "external-dns only reads it on a Service; use the annotation hostname"
	case isHostname(name) && !isListOf(value, isHost):
		return "must be complete host names, separated by commas"
	case name == "target" && !isListOf(value, isTarget):
		return "must be IP addresses or a complete host name, separated by commas"
	case name == "controller" && value != annotation.OwnController:
		return "external-dns ignores the object, unless that is " + annotation.OwnController + " or is removed"
	case choices != nil && !slices.ContainsFunc(choices, isChosen):
		return "must be " + strings.Join(choices, " or ")
	}
	return ""
}

func isHostname(name string) bool { return name == "hostname" || name == "internal-hostname" }

// isOptOut reports whether a value of the annotation controller is meant to hide the object. Users also mistake the annotation for one that
// names external-dns, or their ingress controller.
func isOptOut(c *claim.Claim, value string) bool {
	namesIngressController := value != "" && value == c.IngressClass
	return !namesIngressController && intendedWord(value, []string{annotation.OwnController, "external-dns"}) == ""
}

// isListOf reports whether all items of a list are valid. external-dns removes spaces, but no line breaks between the items.
func isListOf(list string, isValid func(string) bool) bool {
	for item := range strings.SplitSeq(strings.TrimSpace(list), ",") {
		if item = strings.Trim(item, " "); item != "" && !isValid(item) {
			return false
		}
	}
	return true
}

var hostPattern = regexp.MustCompile(`^(\*\.)?([\w-]+\.)+[a-z][\w-]*$`)

func isHost(text string) bool {
	name, err := idn.ASCII(text)
	if err != nil || strings.ContainsAny(text, "\r\n") {
		return false
	}
	name, err = backend.Name(name)
	return err == nil && hostPattern.MatchString(name)
}

func isTarget(text string) bool {
	_, err := netip.ParseAddr(text)
	return err == nil || isHost(text)
}
