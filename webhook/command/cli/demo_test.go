package cli

import (
	"context"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spokedns/spokedns/webhook/dryrun/answer"
)

// runningDemo is a demo that runs in this process.
type runningDemo struct {
	folder string
	screen *logBuffer
	ended  chan error
}

// startDemo runs a demo, which writes its samples to a new folder. With --file=-, it reads the manifests in the constant shop.
func startDemo(t *testing.T, args ...string) *runningDemo {
	t.Helper()
	ctx, cancel := context.WithCancel(context.Background())
	d := &runningDemo{folder: filepath.Join(t.TempDir(), "samples"), screen: &logBuffer{}, ended: make(chan error, 1)}
	args = append([]string{"demo", "--folder=" + d.folder, "--answer=127.0.0.1:0", "--pages=127.0.0.1:0"}, args...)
	go func() { d.ended <- run(ctx, testVersion, args, strings.NewReader(shop), d.screen, d.screen) }()
	t.Cleanup(func() {
		cancel()
		if err := <-d.ended; err != nil {
			t.Errorf("the program exited with %v", err)
		}
		if t.Failed() {
			t.Logf("screen:\n%s", d.screen)
		}
	})
	d.waitForText(t, "Ctrl-C")
	return d
}

func (d *runningDemo) waitForText(t *testing.T, text string) {
	t.Helper()
	eventually(t, "the screen shows "+text, func() bool {
		select {
		case err := <-d.ended:
			d.ended <- nil // the cleanup waits for a result, too
			t.Fatalf("the program exited with %v:\n%s", err, d.screen)
		default:
		}
		return strings.Contains(d.screen.String(), text)
	})
}

const noAnswer = ""

// waitForAnswer queries the DNS server of a view until it returns the expected values.
func (d *runningDemo) waitForAnswer(t *testing.T, view, host, want string) {
	t.Helper()
	// The screen has a line like "dig @127.0.0.1 -p 5300 … # public" for each view.
	port := regexp.MustCompile(`-p (\d+) .*# ` + view).FindStringSubmatch(d.screen.String())
	if port == nil {
		t.Fatalf("the screen does not show how to query view %s:\n%s", view, d.screen)
	}
	server := netip.MustParseAddrPort("127.0.0.1:" + port[1])
	eventually(t, view+" answers "+host+" with "+want, func() bool {
		got, err := answer.Ask(t.Context(), server, host, "A")
		if err != nil {
			t.Fatal(err)
		}
		return slices.Equal(got, strings.Fields(want))
	})
}

// edit replaces a file with a changed copy, as editors do.
func (d *runningDemo) edit(t *testing.T, name, old, replacement string) {
	t.Helper()
	path := filepath.Join(d.folder, name)
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(string(text), old) {
		t.Fatalf("%s has no %q", name, old)
	}
	replace(t, path, strings.ReplaceAll(string(text), old, replacement))
}

func TestDemoFollowsChangedFiles(t *testing.T) {
	d := startDemo(t)
	d.waitForText(t, "All answers are correct")
	d.waitForText(t, "Ctrl-C\n  Why?       "+os.Args[0]+" explain shop.example.org ")
	d.waitForAnswer(t, "public", "shop.example.org", "203.0.113.10")
	d.waitForAnswer(t, "internal", "shop.example.org", "10.20.0.10")

	// A route moves from the internal Gateway to the external one.
	d.waitForText(t, "httproute network/external\n")
	d.waitForText(t, "httproute network/internal\n")
	d.waitForAnswer(t, "public", "wiki.example.org", noAnswer)
	d.edit(t, "wiki.yaml", "name: internal", "name: external")
	d.waitForAnswer(t, "public", "wiki.example.org", "203.0.113.10")
	d.waitForAnswer(t, "internal", "wiki.example.org", "10.20.0.20")

	// An address changes.
	d.edit(t, "shop.yaml", "10.20.0.10", "10.20.0.99")
	d.waitForAnswer(t, "internal", "shop.example.org", "10.20.0.99")
	d.waitForText(t, "shop.example.org A: internal 10.20.0.10 → 10.20.0.99, keep by rule 2\n")

	// The public view selects the other ingress class.
	d.edit(t, "rules.yaml", "[public]", "[internal]")
	d.waitForAnswer(t, "public", "shop.example.org", noAnswer)
	d.waitForAnswer(t, "public", "admin.example.org", "203.0.113.10")
	d.waitForText(t, "shop.example.org A: public 203.0.113.10 → no answer, drop by rule 4\n")

	// A view is renamed, and renamed back.
	d.edit(t, "rules.yaml", "name: internal", "name: inside")
	d.waitForText(t, "# inside")
	d.waitForAnswer(t, "inside", "shop.example.org", "10.20.0.99")
	d.edit(t, "rules.yaml", "name: inside", "name: internal")

	// Mistakes in a manifest and in the rules are reported with their lines, and the answer stays.
	d.edit(t, "shop.yaml", "metadata:", "metadata")
	d.waitForText(t, "! "+filepath.Join(d.folder, "shop.yaml")+":4: ")
	d.edit(t, "rules.yaml", "action: keep", "action: keeep")
	d.waitForText(t, `rules.yaml:32:17: views[1].rules[1].action: "keeep": must be rewrite, keep or drop`)
	d.waitForAnswer(t, "internal", "shop.example.org", "10.20.0.99")
	page := regexp.MustCompile(`http://\S+/`).FindString(d.screen.String())
	if _, body := get(t, page); !strings.Contains(body, "previous configuration") || !strings.Contains(body, "rules.yaml:32:17") {
		t.Errorf("the page does not name the refused line:\n%s", body)
	}

	// A deleted manifest loses its name, while the invalid shop.yaml still keeps its own.
	if err := os.Remove(filepath.Join(d.folder, "mqtt.yaml")); err != nil {
		t.Fatal(err)
	}
	d.waitForAnswer(t, "internal", "mqtt.example.org", noAnswer)
	d.waitForAnswer(t, "internal", "shop.example.org", "10.20.0.99")

	// A misspelled field and a name outside the zones are reported.
	d.edit(t, "admin.yaml", "ingressClassName", "ingresClassName")
	d.waitForText(t, `admin.yaml:2: Ingress default/admin: unknown field "spec.ingresClassName": it is ignored`)
	d.edit(t, "admin.yaml", "admin.example.org", "admin.example.net")
	d.waitForText(t,
		"1 name is in none of the zones, such as admin.example.net: must be under zones in "+filepath.Join(d.folder, "rules.yaml"))

	// All manifests are repaired.
	d.edit(t, "admin.yaml", "ingresClassName", "ingressClassName")
	d.edit(t, "admin.yaml", "admin.example.net", "admin.example.org")
	d.edit(t, "shop.yaml", "metadata", "metadata:")
	d.waitForText(t, "manifests: no errors any more")

	eventually(t, "the page has admin.example.org again, and every backend works", func() bool {
		status, body := get(t, page)
		return status == http.StatusOK && strings.Contains(body, "admin.example.org") && !strings.Contains(body, "Not working")
	})
}

// The demo uses edited files, and never overwrites them.
func TestDemoKeepsEditedFiles(t *testing.T) {
	fromStdin := startDemo(t, "--file=-", "--", "--annotation-prefix=external-dns.kubernetes.io/") // the prefix is global to the process
	fromStdin.waitForText(t, "www.example.org")
	fromStdin.waitForAnswer(t, "internal", "admin.example.org", "10.1.2.3")

	// A second demo in the same folder shows the edit, and no longer claims that the answers are correct.
	d := startDemo(t)
	d.edit(t, "shop.yaml", "10.20.0.10", "10.20.0.99")
	secondScreen := &logBuffer{}
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	ended := make(chan error, 1)
	go func() {
		args := []string{"demo", "--folder=" + d.folder, "--answer=127.0.0.1:0", "--pages=127.0.0.1:0"}
		ended <- run(ctx, testVersion, args, nil, secondScreen, secondScreen)
	}()
	eventually(t, "the edited address is shown", func() bool { return strings.Contains(secondScreen.String(), "10.20.0.99") })
	cancel()
	if err := <-ended; err != nil || strings.Contains(secondScreen.String(), "All answers are correct") {
		t.Errorf("the program exited with %v after\n%s", err, secondScreen)
	}

	// A run with --once shows the edit, too.
	var once logBuffer
	err := run(t.Context(), testVersion, []string{"demo", "--once", "--folder=" + d.folder, "--answer=127.0.0.1:0"}, nil, &once, &once)
	if err != nil || !strings.Contains(once.String(), "10.20.0.99") {
		t.Errorf("--once: %v\n%s", err, &once)
	}
}

// The demo exits by itself after an invalid flag, with an error that explains it, and with --once, after it has checked its answers.
func TestDemoOnce(t *testing.T) {
	t.Chdir(t.TempDir())
	var screen logBuffer
	for args, want := range map[string]string{
		"--file=/nowhere":    "no Kubernetes object",
		"--config=/none":     "/none",
		"--zone=x..y":        "x..y",
		"--folder=/dev/null": "--folder=/dev/null",
	} {
		err := run(t.Context(), testVersion, []string{"demo", args, "--answer=127.0.0.1:0", "--pages=127.0.0.1:0"}, nil, &screen, &screen)
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want an error with %s", args, err, want)
		}
	}
	t.Setenv("CUSTOM_IP", "203.0.113.99") // the demo must ignore this variable
	err := run(t.Context(), testVersion, []string{"demo", "--once", "--answer=127.0.0.1:0"}, nil, &screen, &screen)
	if err != nil || !strings.Contains(screen.String(), "All answers are correct") {
		t.Errorf("%v\n%s", err, &screen)
	}
}
