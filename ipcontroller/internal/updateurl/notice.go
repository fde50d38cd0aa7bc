package updateurl

import (
	"encoding/json"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"
)

// notice returns the part that tells a message URL which other URLs have begun or ceased to fail. It returns none without such news.
func (t template) notice(stored map[string]record, a addresses, others map[string]findings, now time.Time) []part {
	if !t.service.takesNotices || t.post == "" || t.refresh > 0 { // what needs a refresh is a DNS service
		return nil
	}
	last := stored[noticeSuffix].of(t.fingerprint)
	lines, told := news(last.Told, others, now)
	if len(lines) == 0 {
		return nil
	}
	if t.post = inPlaceOfMessage(t.post, strings.Join(lines, "\n")); t.post == "" {
		return nil
	}
	return []part{{label: "the message about another URL", suffix: noticeSuffix, template: t, addresses: a, last: last, told: told}}
}

// news returns a line for each lasting failure that has not been told, and for each told one that has ended. It also returns the
// failures that have been told after that, each as the name of a Secret and the label of a part.
func news(told []string, urls map[string]findings, now time.Time) (lines, next []string) {
	for _, secret := range slices.Sorted(maps.Keys(urls)) {
		all := urls[secret]
		subject := func(label string) string {
			return strings.TrimSuffix("spokedns: the update URL in Secret "+secret+" ("+label+")", " ()")
		}
		for _, key := range told {
			label, isOfThisURL := strings.CutPrefix(key, secret+"/")
			f, exists := all.labelled(label)
			switch {
			case !isOfThisURL:
			case f.State == Accepted, !exists && all.status().State == Accepted:
				lines = append(lines, subject(label)+" works again.")
			default:
				next = append(next, key)
			}
		}
		for _, f := range all {
			if key := secret + "/" + f.label; f.isLasting(now) && !slices.Contains(told, key) {
				lines, next = append(lines, subject(f.label)+" fails: "+f.Detail+"."), append(next, key)
			}
		}
	}
	return lines, next
}

// inPlaceOfMessage returns a text to post that has a notice in place of its sentence about the address. It returns "" for a text that
// has no sentence, such as ip={ipv4} or {"ip": "{ipv4}"}, because a program that reads it would take the notice for an address.
func inPlaceOfMessage(post, notice string) string {
	notice = strings.NewReplacer(placeholder4, "ipv4", placeholder6, "ipv6").Replace(notice)
	if !json.Valid([]byte(post)) {
		if strings.Contains(post, "=") && !strings.Contains(post, " ") {
			return ""
		}
		return notice
	}
	var start, end, best int
	for _, at := range regexp.MustCompile(`"(?:[^"\\]|\\.)*"(\s*:)?`).FindAllStringSubmatchIndex(post, -1) {
		literal, isKey := post[at[0]:at[1]], at[2] >= 0
		score := len(literal)
		if strings.Contains(literal, placeholder4) || strings.Contains(literal, placeholder6) {
			score += len(post)
		}
		if !isKey && strings.Contains(literal, " ") && score > best {
			start, end, best = at[0], at[1], score
		}
	}
	if best == 0 {
		return ""
	}
	quoted, _ := json.Marshal(notice) // cannot fail for a string
	return post[:start] + string(quoted) + post[end:]
}
