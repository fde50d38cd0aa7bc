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

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/release/chartdoc"
	"github.com/spokedns/spokedns/release/manual"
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
		out[strings.TrimSuffix(filepath.Base(path), ".md")] = readFile(t, path)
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
		checkRunbookSections(t, name, page)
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

// checkRunbookSections requires the usual headings, two commands with their output, and a table with two causes.
func checkRunbookSections(t *testing.T, name, page string) {
	t.Helper()
	wanted := []string{"Meaning", "What users notice", "Diagnosis", "Causes and fixes", "When to silence"}
	if diff := cmp.Diff(wanted, submatches(`(?m)^## (.+)$`, page)); diff != "" || !strings.HasPrefix(page, "# "+name+"\n") {
		t.Errorf("%s: headings: %s", name, diff)
	}

	_, diagnosis, _ := strings.Cut(page, "## Diagnosis")
	diagnosis, causes, _ := strings.Cut(diagnosis, "## Causes and fixes")
	steps := slices.DeleteFunc(consoleSteps(diagnosis), func(s manual.Step) bool { return strings.HasPrefix(s.Command, "leader=") })
	for i, step := range steps {
		if strings.TrimSpace(step.Output) == "" {
			t.Errorf("%s: command %d, %s, has no output to expect", name, i+1, step.Command)
		}
	}
	if len(steps) < 2 {
		t.Errorf("%s: %d commands, want two", name, len(steps))
	}
	const headerRows = 1
	if n := strings.Count(causes, "\n| ") - headerRows; n < 2 {
		t.Errorf("%s: %d causes", name, n)
	}
}

// consoleSteps returns the commands after the prompts of a page, with their output.
func consoleSteps(page string) (steps []manual.Step) {
	for _, block := range manual.Blocks(page) {
		steps = append(steps, block.Steps()...)
	}
	return steps
}

// kubectl can choose a standby pod for a Deployment or a Service. Each runbook must find the leader itself, so that it can be pasted.
func TestRunbooksReadTheLeader(t *testing.T) {
	leases := []string{"dns-webhook"}
	for _, chart := range []string{"ipcontroller", "corednsconfig", "zonecontroller"} {
		leases = append(leases, submatches(`(?m)^lease: (\S+)$`, readFile(t, stack.Root(), "charts", chart, "values.yaml"))...)
	}
	anyPod := regexp.MustCompile(`(logs|port-forward) (deploy|svc|service)\S*|/services/\S+/proxy/(metrics|readyz|raw)`)
	for name, page := range runbooks(t) {
		if found := anyPod.FindString(page); found != "" {
			t.Errorf("%s: %s can read a standby pod", name, found)
		}
		beforeUse, _, usesLeader := strings.Cut(page, "$leader")
		read := submatches(`\$ leader=\$\(kubectl -n dns get lease (\S+) `, beforeUse)
		if usesLeader && (len(read) != 1 || !slices.Contains(leases, read[0])) {
			t.Errorf("%s: must set $leader from one of the Leases %q before it is used", name, leases)
		}
	}
}

func TestRunbookCommandsWorkLateAndInProduction(t *testing.T) {
	mistakes := []struct{ pattern, why string }{
		{`logs .*--since`, "a lasting cause is logged only when it begins"},
		{`/proxy/`, "the NetworkPolicies of values-production.yaml do not admit the API server"},
		{`:8080/(names|objects|zones)`, "webhook.pagesListen can move the webhook's pages to another port"},
	}
	for name, page := range runbooks(t) {
		for _, mistake := range mistakes {
			commands := runbookCommands(page)
			if i := slices.IndexFunc(commands, regexp.MustCompile(mistake.pattern).MatchString); i >= 0 {
				t.Errorf("%s: %s: %s", name, commands[i], mistake.why)
			}
		}
	}
}

func TestRunbooksOfTheWebhookBeginWithDoctor(t *testing.T) {
	pages := runbooks(t)
	for _, a := range alerts(t, "webhook") {
		if steps := consoleSteps(pages[a.Alert]); len(steps) == 0 || strings.TrimSpace(steps[0].Command) != "spokedns doctor" {
			t.Errorf("%s: the first command must be spokedns doctor", a.Alert)
		}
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
		values, err := chartdoc.Values(filepath.Join(stack.Root(), "charts", chart))
		if err != nil {
			t.Fatal(err)
		}
		for _, v := range chartdoc.Leaves(values) {
			add(v.Path)
		}
	}
	for _, key := range submatches("(?m)^\\| `([^`]+)` \\|", readFile(t, stack.Root(), "docs", "configuration.md")) {
		add(key)
		add("config." + key)
	}
	return out
}

func TestRunbooksQuoteExistingLogMessages(t *testing.T) {
	var code strings.Builder
	for _, program := range []string{"webhook", "ipcontroller", "corednsconfig", "zonecontroller", "internal"} {
		err := filepath.WalkDir(filepath.Join(stack.Root(), program), func(path string, _ os.DirEntry, err error) error {
			if err == nil && strings.HasSuffix(path, ".go") && !strings.HasSuffix(path, "_test.go") {
				code.WriteString(readFile(t, path))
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
		for _, command := range runbookCommands(page) {
			words := strings.Fields(command)
			program := words[0]
			if _, isChecked := programs[program]; !isChecked { // such as grep
				continue
			}
			usage := helpForRunbookCommand(words, helpOf)
			for _, flag := range outerFlags(command) {
				checked++
				if !mentionsFlag(usage, flag) {
					t.Errorf("%s: %s has no flag %s: %s", name, program, flag, command)
				}
			}
		}
	}
	const minFlags = 100 // fewer means that the pages are no longer parsed correctly
	if checked < minFlags {
		t.Errorf("only %d flags", checked)
	}
}

// runbookCommands returns the commands of a page. Each part of a pipeline is a command.
func runbookCommands(page string) (commands []string) {
	var afterPrompts []string
	for _, step := range consoleSteps(page) {
		command := strings.TrimPrefix(step.Command, "leader=$(")
		afterPrompts = append(afterPrompts, strings.ReplaceAll(command, "\\\n", ""))
	}
	inProse := submatches("`((?:kubectl|helm|webhook|corednsconfig|zonecontroller) [^`]+)`", page)
	for _, pipeline := range slices.Concat(afterPrompts, inProse) {
		commands = append(commands, strings.Split(pipeline, " | ")...)
	}
	return commands
}

// outerFlags returns the flags of a command, without those of a program that it runs: only -i for "kubectl exec -i pod -- ls -l".
func outerFlags(command string) []string {
	outerCommand, _, _ := strings.Cut(command, " -- ")
	flags := submatches(`(?:^|\s)(--[a-z][a-z-]+|-[a-zA-Z]\b)`, command)
	return slices.DeleteFunc(flags, func(flag string) bool { return !strings.Contains(outerCommand, flag) })
}

// mentionsFlag reports whether a help text has the flag as a word, as in "-n, --namespace" or "[--all]".
func mentionsFlag(help, flag string) bool {
	return regexp.MustCompile(`(?m)(^|[\s,\[])` + regexp.QuoteMeta(flag) + `\b`).MatchString(help)
}

// helpForRunbookCommand returns the help that lists the flags of a command.
func helpForRunbookCommand(words []string, helpOf func(program string, args ...string) string) string {
	program := words[0]
	sub := withoutLeadingClusterFlags(words[1:])
	switch program {
	case "kubectl":
		options := helpOf("kubectl", "options")
		help := helpOf("kubectl", sub[0], "--help")
		if sub[0] == "rollout" || sub[0] == "auth" { // these have subcommands of their own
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
