package simulation

import (
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/spokedns/spokedns/webhook/config"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/policy/tree"
)

// In each of these histories, a shared view keeps or chooses a record that a new pod would not publish.
func TestPodsAgreeWhereASharedViewRemembers(t *testing.T) {
	t.Setenv("POD_NAMESPACE", "dns")
	front := ingress("o1", www, "10.1.0.1")
	rival := ingress("o2", shop, "10.1.0.2")
	rival.Namespace = "b"
	text := object{Name: "o2", Kind: "crd", Namespace: "a", Hosts: []string{www}, Text: "v=spf1 -all"}
	alias := ingress("o1", www, "lb9.example.net")
	onlyClass := func(class string) *history {
		return withRules(policy.Rule{Match: policy.Match{IngressClasses: []string{class}}, Action: policy.Keep}, policy.Rule{Action: policy.Drop})
	}
	loses := func(name string) step { return step{Begin: &fault{addressLost, name}} }

	for name, h := range map[string]*history{
		"deletion limit": withoutRules().withObjects(front, rival).then(step{Delete: "o1", Wait: 1}, step{Delete: "o2"}).
			where(func(h *history) { h.Config.Rails = &config.Rails{MaxDeleteShare: 0.1, DeleteAfter: longestDeleteAfter} }),
		"lost address":  withRules(toHub()).withObjects(front).then(loses("o1")),
		"pause":         withoutRules().withObjects(front).then(step{Put: new(alias.annotated("webhook-pause", "incident"))}),
		"mistyped rule": onlyClass("nginx").withObjects(front).then(step{Reload: &onlyClass("ngnix").Config}, step{Restart: true}),
		"default class": withRules(dropInternal()).withObjects(front.ofClass("")).then(step{Begin: &fault{Kind: classMissing}}),
		"second alias":  withoutRules().withObjects(alias).then(step{Put: new(ingress("o2", www, "lb1.example.net"))}),
		"alias, text":   withoutRules().withSources("ingress", "crd").withObjects(alias).then(step{Put: &text}),
		"text, alias":   withoutRules().withSources("ingress", "crd").withObjects(text).then(step{Put: &alias}),
		"target without an address": withRules(toHub()).withObjects(front).then(loses("edge")).where(func(h *history) {
			check := &tree.Check{TCP: 443, Every: 3 * time.Second, Failures: 2}
			h.Config.Targets["hub"] = tree.Target{Service: &tree.Object{Namespace: "infra", Name: "edge"}, Check: check}
		}),
		"older object of another team": withoutRules().withObjects(front, rival).where(func(h *history) { h.Config.Names.Exclusive = new(true) }).
			then(step{Put: new(ingress("o1", shop, "10.1.0.1"))}, step{Restart: true}, loses("o1"), loses("o2")),
	} {
		t.Run(name, func(t *testing.T) {
			h.Installation.LocalView = true
			var log strings.Builder
			for _, v := range simulatePods(t, h, slog.New(slog.NewTextHandler(&log, nil))) {
				t.Errorf("%q: %s", v.property, v.message)
			}
			if name == "mistyped rule" && strings.Contains(log.String(), "op=delete") {
				t.Errorf("a pod has deleted the name:\n%s", &log)
			}
			if warns := strings.Contains(log.String(), "looks like a mistake"); warns != (name == "mistyped rule") {
				t.Errorf("a warning of an edit: got %t", warns)
			}
		})
	}
}
