package charts_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/spokedns/spokedns/e2e/charts/chartdoc"
	"github.com/spokedns/spokedns/e2e/stack"
)

// runbooks are the pages of docs/runbooks, by alert; the list of them is "README".
func runbooks(t *testing.T) map[string]string {
	t.Helper()
	paths, err := filepath.Glob(filepath.Join(stack.Root(), "docs", "runbooks", "*"))
	if err != nil {
		t.Fatal(err)
	}
	out := map[string]string{}
	for _, path := range paths {
		out[strings.TrimSuffix(filepath.Base(path), ".md")] = text(t, path)
	}
	return out
}

// submatches returns the first group of every match of the pattern.
func submatches(pattern, text string) (out []string) {
	for _, m := range regexp.MustCompile(pattern).FindAllStringSubmatch(text, -1) {
		out = append(out, m[1])
	}
	return out
}

func TestEveryAlertHasItsRunbook(t *testing.T) {
	want := []string{"README"}
	for _, chart := range alertCharts() {
		for _, a := range alerts(t, chart) {
			want = append(want, a.Alert)
		}
		defaults := render(t, chartDir(t, chart), "testdata/"+chart+"/least.yaml", "--set", "prometheusRule.enabled=true")
		for _, a := range rules(defaults) {
			page := "https://github.com/spokedns/spokedns/blob/main/docs/runbooks/" + a.Alert + ".md"
			if a.Annotations["runbook_url"] != page {
				t.Errorf("%s: by default its runbook is %q, want %s", a.Alert, a.Annotations["runbook_url"], page)
			}
		}
	}

	pages := runbooks(t)
	var got []string
	for name, page := range pages {
		got = append(got, name)
		if name == "README" {
			continue
		}
		wanted := []string{"Meaning", "What users notice", "Diagnosis", "Causes and fixes", "When to silence"}
		if diff := cmp.Diff(wanted, submatches(`(?m)^## (.+)$`, page)); diff != "" || !strings.HasPrefix(page, "# "+name+"\n") {
			t.Errorf("%s: headings: %s", name, diff)
		}

		_, diagnosis, _ := strings.Cut(page, "## Diagnosis")
		diagnosis, causes, _ := strings.Cut(diagnosis, "## Causes and fixes")
		blocks := strings.Split(diagnosis, "\n    $ ")[1:] // without the text before the first prompt
		for i, block := range blocks {
			command, output, _ := strings.Cut(block, "\n")
			if !strings.HasPrefix(output, "    ") {
				t.Errorf("%s: command %d, %s, has no output to expect", name, i+1, command)
			}
		}
		if n := strings.Count(diagnosis, "\n    $ "); n < 2 {
			t.Errorf("%s: %d commands, want two", name, n)
		}
		const headerRows = 1
		if n := strings.Count(causes, "\n| ") - headerRows; n < 2 {
			t.Errorf("%s: %d causes", name, n)
		}
		if !strings.Contains(pages["README"], "]("+name+".md)") {
			t.Errorf("the list of runbooks does not have %s", name)
		}
	}

	slices.Sort(want)
	slices.Sort(got)
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("alerts -, pages +:\n%s", diff)
	}
}

// This covers series, and the settings of the charts and the webhook.
func TestRunbookReferencesExist(t *testing.T) {
	known := knownSeries(t)
	settings := settings(t)
	values := umbrellaSchema(t)
	for name, page := range runbooks(t) {
		for _, series := range submatches(`\b((?:spokedns|etcd)_[a-z_]+[a-z])`, page) {
			if strings.HasSuffix(series, "spokedns_wan_ip") || strings.HasSuffix(series, "etcd_mvcc_db_total_size") ||
				strings.HasSuffix(series, "certificate_expiry") {
				continue // a prefix for grep
			}
			if _, err := known.labelsOf(series); err != nil {
				t.Errorf("%s: %v", name, err)
			}
		}
		// A setting is a path with dots in backquotes, such as `views[].ttl`.
		for _, setting := range submatches("`([a-zA-Z\\[\\]]+(?:\\.[a-zA-Z<>\\[\\]]+)+)`", page) {
			exists := settings[setting] || values.has(setting)
			if !exists && !strings.HasSuffix(setting, ".yaml") {
				t.Errorf("%s: there is no setting %s", name, setting)
			}
		}
	}
}

// settings returns the paths of all chart values with their parent groups, and the same for the settings in docs/configuration.md.
func settings(t *testing.T) map[string]bool {
	t.Helper()
	out := map[string]bool{}
	add := func(path string) {
		for path != "" {
			out[path] = true
			lastDot := strings.LastIndexByte(path, '.')
			if lastDot < 0 {
				return
			}
			path = path[:lastDot]
		}
	}
	for _, chart := range chartNames(t) {
		values, err := chartdoc.Parse([]byte(text(t, stack.Root(), "charts", chart, "values.yaml")))
		if err != nil {
			t.Fatal(err)
		}
		for _, v := range chartdoc.Leaves(values) {
			add(v.Path)
		}
	}
	for _, key := range submatches("(?m)^\\| `([^`]+)` \\|", text(t, stack.Root(), "docs", "configuration.md")) {
		add(key)
		add("config." + key)
	}
	return out
}

func TestRunbooksQuoteExistingLogMessages(t *testing.T) {
	var code strings.Builder
	for _, program := range []string{"webhook", "ipcontroller", "corednsconfig", "zonecontroller", "program"} {
		err := filepath.WalkDir(filepath.Join(stack.Root(), program), func(path string, _ os.DirEntry, err error) error {
			if err == nil && strings.HasSuffix(path, ".go") && !strings.HasSuffix(path, "_test.go") {
				code.WriteString(text(t, path))
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	source := regexp.MustCompile(`"\s*\+\s*"`).ReplaceAllString(code.String(), "") // join concatenated string literals

	checked := 0
	for name, page := range runbooks(t) {
		quoted := submatches(`level=[A-Z]+ msg="([^"]+)"`, page)
		unquoted := submatches(`level=[A-Z]+ msg=([^" ]+)`, page)
		for _, msg := range append(quoted, unquoted...) {
			checked++
			if !strings.Contains(source, `"`+msg+`"`) {
				t.Errorf("%s: no program logs %q", name, msg)
			}
		}
	}
	const minMessages = 15 // fewer means that the pages are no longer parsed correctly
	if checked < minMessages {
		t.Errorf("only %d lines", checked)
	}
}

func TestRunbooksUseFlagsThatExist(t *testing.T) {
	home := t.TempDir()
	programs := map[string]string{}
	for _, tool := range []string{"kubectl", "helm"} {
		path, err := stack.Tool(tool)
		if err != nil {
			t.Fatal(err)
		}
		programs[tool] = path
	}
	for _, program := range []string{"webhook", "corednsconfig", "zonecontroller"} {
		path, err := stack.Program(t.Context(), program)
		if err != nil {
			t.Fatal(err)
		}
		programs[program] = path
	}

	help := map[string]string{}
	helpOf := func(program string, args ...string) string {
		key := program + " " + strings.Join(args, " ")
		if _, cached := help[key]; !cached {
			cmd := exec.CommandContext(t.Context(), programs[program], args...)
			cmd.Env = append(os.Environ(), "HOME="+home)
			out, err := cmd.CombinedOutput()
			if err != nil {
				t.Fatalf("%s: %v: %s", key, err, out)
			}
			help[key] = string(out)
		}
		return help[key]
	}

	checked := 0
	for name, page := range runbooks(t) {
		commands := append(submatches(`(?m)^    \$ (.+)$`, page),
			submatches("`((?:kubectl|helm|webhook|corednsconfig|zonecontroller) [^`]+)`", page)...)
		for _, line := range commands {
			for command := range strings.SplitSeq(line, " | ") {
				words := strings.Fields(command)
				if programs[words[0]] == "" {
					continue
				}
				known := helpForRunbookCommand(words, helpOf)
				outerCommand, _, hasInnerCommand := strings.Cut(command, " -- ")
				for _, flag := range submatches(`(?:^|\s)(--[a-z][a-z-]+|-[a-zA-Z]\b)`, " "+strings.Join(words, " ")) {
					if hasInnerCommand && !strings.Contains(outerCommand, flag) {
						continue // of the program that runs inside
					}
					checked++
					if !regexp.MustCompile(`(?m)(^|[\s,\[])` + regexp.QuoteMeta(flag) + `\b`).MatchString(known) {
						t.Errorf("%s: %s has no flag %s: %s", name, words[0], flag, command)
					}
				}
			}
		}
	}
	const minFlags = 100 // fewer means that the pages are no longer parsed correctly
	if checked < minFlags {
		t.Errorf("only %d flags", checked)
	}
}

// helpForRunbookCommand returns the help that lists the flags of a command.
func helpForRunbookCommand(words []string, helpOf func(program string, args ...string) string) string {
	program := words[0]
	sub := withoutLeadingClusterFlags(words[1:])
	switch program {
	case "kubectl":
		options := helpOf("kubectl", "options")
		help := helpOf("kubectl", sub[0], "--help")
		if sub[0] == "rollout" || sub[0] == "auth" {
			help = helpOf("kubectl", sub[0], sub[1], "--help")
		}
		return options + help
	case "helm", "corednsconfig", "zonecontroller":
		return helpOf(program, sub[0], "--help")
	default:
		return helpOf(program, "--help=all")
	}
}

// withoutLeadingClusterFlags removes the namespace and the kubeconfig that precede a subcommand.
func withoutLeadingClusterFlags(args []string) []string {
	for len(args) > 1 {
		switch {
		case args[0] == "-n":
			args = args[2:]
		case strings.HasPrefix(args[0], "--kubeconfig="):
			args = args[1:]
		default:
			return args
		}
	}
	return args
}
