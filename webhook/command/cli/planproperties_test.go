package cli

import (
	"regexp"
	"strings"
	"testing"
)

func TestPlanShowsProperties(t *testing.T) {
	route53 := strings.Replace(viewWith(defaultSettings), "memory: {}", "route53: {}", 1)
	provider := strings.Replace(viewWith(defaultSettings), "memory: {}", "chain: {url: 'http://127.0.0.1:1'}", 1)
	weighted := func(weight string) string {
		return ingressOf("a/www", "dns/set-identifier: blue, dns/webhook-aws-weight: '"+weight+"'", "nginx")
	}
	proxied := func(value string) string { return ingressOf("a/www", "dns/cloudflare-proxied: '"+value+"'", "nginx") }
	checkPullRequests(t, map[string]pullRequest{
		"weight": {
			config:  route53,
			old:     weighted("100"),
			changed: weighted("0"),
			status:  exitChanges,
			want:    []string{"weight 100 → 0"},
		},
		"same weight": {
			config:  route53,
			old:     weighted("100"),
			changed: weighted("100"),
			status:  exitUnchanged,
			want:    []string{"Nothing to do"},
		},
		"invalid": {
			config:  route53,
			old:     weighted("100"),
			changed: weighted("256"),
			status:  exitUnpublished,
			want:    []string{"1 rejected"},
		},
		"proxy": {
			config:  provider,
			old:     proxied("true"),
			changed: proxied("false"),
			status:  exitChanges,
			want:    []string{"proxied true → false"},
		},
		"proxy, once": {
			config:  provider,
			changed: proxied("false"),
			flags:   "--empty-zones",
			status:  exitChanges,
			want:    []string{"(cloudflare/proxied=false)"},
		},
		"alias": {
			config:   route53,
			changed:  ingressOf("a/www", "dns/target: a-1.eu-west-1.elb.amazonaws.com", "nginx"),
			flags:    "--empty-zones",
			status:   exitChanges,
			want:     []string{"alias=true"},
			unwanted: []string{"CNAME"},
		},
	})
}

func TestExplainShowsProperties(t *testing.T) {
	config := tempFile(t, "views.yaml", strings.Replace(viewWith(defaultSettings), "memory: {}", "route53: {}", 1))
	objects := tempFile(t, "www.yaml", ingressOf("a/www", "dns/set-identifier: blue, dns/webhook-aws-weight: '7'", "nginx"))
	d := startDemo(t, "--config="+config, "--file="+objects)
	d.waitForText(t, " --url=")
	urlFlag := regexp.MustCompile(`--url=\S+`).FindString(d.screen.String())
	out, err := runCommand(t, "explain", "www.example.org", "--wait=30s", urlFlag)
	if err != nil || !strings.Contains(out, "weight=7") {
		t.Errorf("got %s (%v), want the weight", out, err)
	}
}
