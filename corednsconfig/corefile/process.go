package corefile

import (
	"cmp"
	"strings"
)

func (p Process) path() string { return cmp.Or(p.Path, "/etc/coredns/Corefile") }

func (p Process) port() int { return cmp.Or(p.Port, 53) }

// expand replaces the references to environment variables in text, first {%NAME%}, then {$NAME}. If the environment is
// unknown, the result of Parse is marked as incomplete.
func (p *parser) expand(text string) string {
	if !strings.Contains(text, "{$") && !strings.Contains(text, "{%") {
		return text
	}
	if p.process.Env == nil {
		p.known = false
		return text
	}
	text = p.replace(text, "{%", "%}")
	return p.replace(text, "{$", "}")
}

// Limits for recursive references: the value of a variable can contain references, even to the variable itself. CoreDNS
// would not terminate.
const (
	maxReplacements = 100
	maxExpanded     = 1 << 16
)

func (p *parser) replace(text, opening, closing string) string {
	for range maxReplacements {
		start := strings.Index(text, opening)
		if start < 0 {
			return text
		}
		length := strings.Index(text[start:], closing)
		if length <= len(opening) { // the reference is not closed, or has no name
			return text
		}
		reference := text[start : start+length+len(closing)]
		name := reference[len(opening) : len(reference)-len(closing)]
		text = strings.ReplaceAll(text, reference, p.process.Env[name])
		if len(text) > maxExpanded {
			break
		}
	}
	p.known = false
	return text
}
