package ruleedit

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

// rules parses a list such as "class=public ns=shop; drop view=lan". Rules keep names in the view public unless they say otherwise.
func rules(text string) (all []Rule) {
	for one := range strings.SplitSeq(text, "; ") {
		r := Rule{View: "public", Action: "keep", Path: "rule.match"}
		for word := range strings.FieldsSeq(one) {
			switch field, value, isCondition := strings.Cut(word, "="); {
			case !isCondition:
				r.Action = word
			case field == "view":
				r.View = value
			default:
				r.Conditions = append(r.Conditions, Condition{field, value})
			}
		}
		all = append(all, r)
	}
	return all
}

// cluster has objects, each with its value for every field.
type cluster []map[string]string

func shopAndWiki() cluster {
	return cluster{{"class": "public", "ns": "shop", "host": "store"}, {"class": "internal", "ns": "wiki", "host": "pages"}}
}

func (c cluster) Selects(r Rule) bool {
	return slices.ContainsFunc(c, func(object map[string]string) bool {
		return !slices.ContainsFunc(r.Conditions, func(c Condition) bool { return !slices.Contains(r.Values(c.Field), object[c.Field]) })
	})
}

func (c cluster) Affects(d Dangling) bool { return c.Selects(d.Former) }

// Values does not know the hosts.
func (c cluster) Values(field string) (values []string) {
	for _, object := range c {
		if field != "host" {
			values = append(values, object[field])
		}
	}
	return values
}

func corrections(all []Dangling) string {
	var texts []string
	for _, d := range all {
		texts = append(texts, d.Value+" for "+d.Closest)
	}
	return strings.Join(texts, ", ")
}

// Each history has the configurations in their order. The result is that of the last one.
func TestCompare(t *testing.T) {
	const typo = "pubilc for public"
	for name, c := range map[string]struct{ history, want string }{
		"the first configuration":           {"class=pubilc", ""},
		"a typing error":                    {"class=public > class=pubilc", typo},
		"it is found again":                 {"class=public > class=pubilc > class=pubilc", typo},
		"beside another rule":               {"class=public; ns=wiki > class=pubilc; ns=wiki > class=pubilc; ns=wkii", "wkii for wiki, " + typo},
		"in a renamed view":                 {"class=public > view=wan class=pubilc > view=wan class=pubilc", typo},
		"in another view":                   {"class=public; view=lan > view=lan; view=lan class=pubilc", ""},
		"in one of two values":              {"class=public class=internal > class=pubilc class=internal", typo},
		"in a new field":                    {"ns=shop > class=pubilc", typo},
		"in an unlisted value":              {"host=store host=pages > host=store host=pgaes", "pgaes for pages"},
		"a similar value is added":          {"host=pages > host=pages host=pgaes", ""},
		"a value gives way to another":      {"host=store host=pages > host=store host=jobs", ""},
		"an unused value":                   {"class=public > class=next", "next for public"},
		"a used value":                      {"class=public > class=internal", ""},
		"no object has both values":         {"class=public > class=public ns=wiki", "wiki for shop"},
		"a value is only removed":           {"class=public class=next > class=next", ""},
		"the rule was unused before":        {"class=next > class=pubilc", ""},
		"a rule for all is narrowed":        {"keep > host=jobs; drop", "jobs for "},
		"a rule for all stays":              {"keep > class=next; keep", ""},
		"only the action changes":           {"class=public > rewrite class=public; class=next", ""},
		"an unrelated rule replaces it":     {"class=public > ns=next", ""},
		"a drop replaces it":                {"class=public > drop class=pubilc", ""},
		"a drop gets an unused value":       {"drop class=public > drop class=next", ""},
		"a drop gets a typing error":        {"drop class=public > drop class=pubilc", typo},
		"the closest rule is the edit":      {"class=public > class=pubilc; class=internal", typo},
		"a used rule wins a tie":            {"keep > class=next; class=public; class=later", ""},
		"a revert to an unused rule":        {"class=next > class=public > class=internal > class=next", ""},
		"it is confirmed":                   {"class=public > class=pubilc > confirm > class=pubilc", ""},
		"a confirmed mistake is made again": {"class=public > class=pubilc > confirm > class=public > class=pubilc", typo},
	} {
		var memory Memory
		var dangling []Dangling
		for step := range strings.SplitSeq(c.history, " > ") {
			if step == "confirm" {
				memory = memory.Accepting(dangling[0])
			} else {
				dangling, memory = memory.Compare(rules(step), shopAndWiki())
			}
		}
		if got := corrections(dangling); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestAcceptingFiltersAcceptsNoRule(t *testing.T) {
	edited := rules("view= ns=shpo; class=pubilc")
	memory := Memory{Accepted: rules("view= ns=shop; class=public")}.AcceptingFilters(edited)
	if got, _ := memory.Compare(edited, shopAndWiki()); corrections(got) != "pubilc for public" || got[0].IsOfFilters() {
		t.Errorf("got %v, want only the edit of the rule", got)
	}
}

func TestTheMemoryIsLimited(t *testing.T) {
	var memory Memory
	for i := range 510 {
		_, memory = memory.Compare(rules(fmt.Sprint("ns=", i)), cluster{})
	}
	if len(memory.Known) != 500 {
		t.Errorf("%d rules are known, want 500", len(memory.Known))
	}
}

func TestRemainingLacksWhatWasRemovedOnPurpose(t *testing.T) {
	former := rules("class=public class=internal ns=shop ns=wiki")[0]
	for namespaces, want := range map[string]string{
		"ns=shop ns=wiki": "[public internal] [shop wiki]",
		"ns=shop":         "[public internal] [shop]",
		"ns=shop ns=next": "[public internal] [shop]",
		"ns=shop ns=wkii": "[public internal] [shop wiki]",
		"ns=next":         "[public internal] [shop wiki]",
	} {
		edited := rules("class=next class=internal " + namespaces)[0]
		r := Dangling{Former: former, Rule: edited, Condition: Condition{"class", "next"}}.Remaining()
		if got := fmt.Sprint(r.Values("class"), r.Values("ns")); got != want {
			t.Errorf("%s: got %s, want %s", namespaces, got, want)
		}
	}
}

func TestMisspelled(t *testing.T) {
	const want = `rule.match.class: "pubilc" selects no object (did you mean "public"?)`
	if got := Misspelled(rules("class=internal class=next class=pubilc"), shopAndWiki()); len(got) != 1 || got[0].Problem() != want {
		t.Errorf("got %v, want %s", got, want)
	}
}

// address is the target of all rules. Only the address "private" is unusable.
type address string

func (a address) Identity(Rule) string { return string(a) }

func (a address) WhyUnusable(Rule) string {
	if a == "private" {
		return "it is private"
	}
	return ""
}

func TestCompareTargets(t *testing.T) {
	for history, want := range map[string]int{
		"keep to hub > keep to private":                                            1,
		"keep to hub > rewrite to private > rewrite to private":                    1,
		"keep to hub > keep > keep to private":                                     1,
		"keep > keep to private":                                                   0,
		"keep to private > keep to private":                                        0,
		"keep to hub > keep to other":                                              0,
		"keep to hub > drop to private":                                            0,
		"view= to hub > view= to private":                                          0,
		"keep to hub > keep to private > confirm > keep to private":                0,
		"ns=shop to hub > ns=shop ns=wiki to private":                              1,
		"ns=shop to private > ns=shop ns=wiki to private":                          0,
		"ns=shop to hub > ns=wiki to private":                                      0,
		"ns=shop to hub > view=lan ns=shop to private":                             0,
		"ns=shop to hub > ns=shop; ns=shop ns=wiki to private":                     1,
		"keep to hub > keep to hub > keep to private":                              1,
		"ns=shop to hub > ns=shop ns=wiki to private > ns=shop ns=wiki to private": 1,
	} {
		var memory Memory
		var dangling []Dangling
		for step := range strings.SplitSeq(history, " > ") {
			if step == "confirm" {
				memory = memory.Accepting(dangling[0])
				continue
			}
			text, target, _ := strings.Cut(step, " to ")
			current := rules(text)
			_, memory = memory.FollowingEdits(current).Compare(current, shopAndWiki())
			dangling, memory = memory.CompareTargets(current, address(target))
		}
		if len(dangling) != want || want > 0 && dangling[0].Problem() != "rule can publish nothing: it is private" {
			t.Errorf("%s: got %v, want %d edits", history, dangling, want)
		}
	}
}
