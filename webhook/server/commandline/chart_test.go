package commandline_test

import (
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/spokedns/spokedns/internal/setting"
	"github.com/spokedns/spokedns/webhook/config"
	"github.com/spokedns/spokedns/webhook/server/commandline"
)

const chartComment = "\n# checksum/startup: abc\n"

// messagesAbout returns the mistakes in a file, or else its warnings.
func messagesAbout(t *testing.T, path, content string) error {
	t.Helper()
	command := commandline.Command{Name: "spokedns", Flags: &struct{}{}}
	in, err := commandline.Parse(command, []string{"--config=" + path}, io.Discard, io.Discard)
	if err != nil {
		t.Fatal(err)
	}
	f, err := in.File([]byte(content))
	if err != nil {
		return err
	}
	return errors.Join(f.Doubts()...)
}

func twoViews(more string) string {
	return "views:\n- {name: internal, zones: [example.org], backend: {memory: {}}}\n" +
		"- {name: public, zones: [example.org], addresses: public, backend: {memory: {}}, " + more + "}"
}

func TestMessagesNameTheValuesOfTheChart(t *testing.T) {
	const topLevel = `
views:
- name: default
  customIP: %s
  zones: [%s]
  backend: {memory: {}}
  rules:
  - {match: {namespaces: [%q]}, action: drop}
  - {action: rewrite, target: %[5]s}
  excludeIngressClasses: [%[4]q]`
	short := func(address, zone, namespace, class, target string) string {
		return fmt.Sprintf(topLevel, address, zone, namespace, class, target)
	}
	const address, zone, target = "203.0.113.10", "example.org", "custom-ip"
	const sameServer = `zones: [example.org], backend: {rfc2136: {servers: ["ns:53"]}}`

	for want, content := range map[string]string{
		`config.views.public.rules[0].action: "kepe"`:        twoViews("rules: [{action: kepe}]"),
		`config.views.public.publish[0].hosts[0]: "a b"`:     twoViews("publish: [{hosts: [a b]}]"),
		`config.views.public.rule: `:                         twoViews("rule: []"),
		`config.views.public.rules[0].share: requires`:       twoViews("rules: [{action: keep, share: true}]"),
		`config.views.public.rules[0].match.kinds[0]: "pot"`: twoViews("rules: [{match: {kinds: [pot]}, action: drop}]"),
		`config.views.public.domainFilter: selects`:          twoViews("domainFilter: {include: [example.net]}"),
		`config.views.Public View: "Public View"`:            "views: [{name: Public View, " + sameServer + "}]",
		`(config.views.a.zones[0])`:                          "views: [{name: a, " + sameServer + "}, {name: b, " + sameServer + "}]",
		`config.views[1].zones[0]: `:                         "views: [{name: b, " + sameServer + "}, {name: a, " + sameServer + "}]",
		`customIP: "203.0.113"`:                              short("203.0.113", zone, "a", "a", target),
		` zones[0]: "a..b"`:                                  short(address, "a..b", "a", "a", target),
		`config.views.default.rules[0].match.namespaces[0]`:  short(address, zone, "a,b", "a", target),
		`excludeIngressClasses: "a,b"`:                       short(address, zone, "a", "a,b", target),
		`config.views.default.rules[1].target: "hub"`:        short(address, zone, "a", "a", "hub"),
	} {
		got := fmt.Sprint(messagesAbout(t, "config.yaml", content+chartComment))
		if !strings.Contains(got, want) || strings.Contains(strings.ReplaceAll(got, "config.views[", ""), "views[") {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestOnlyTheFilesOfTheChartHaveItsNames(t *testing.T) {
	content := twoViews("rules: [{action: kepe}]")
	for _, c := range []struct{ path, job, comment, want string }{
		{path: commandline.ChartConfig, want: " views[1].rules[0].action"},
		{path: commandline.ChartConfig, job: "fail", want: " config.views.public.rules[0].action"},
		{path: commandline.ChartConfig, comment: chartComment, want: " config.views.public.rules[0].action"},
	} {
		t.Setenv("CHECK_ACCESS", c.job)
		err := messagesAbout(t, c.path, content+c.comment)
		mistake, _ := errors.AsType[*setting.Error](err)
		if mistake == nil || mistake.Field != "views[1].rules[0].action" || !strings.Contains(config.Explain(err), c.want) {
			t.Errorf("%+v: got %#v in %v", c, mistake, err)
		}
	}
}
