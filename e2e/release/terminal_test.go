package release_test

import (
	"context"
	"fmt"
	"net"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/e2e/stack/cluster"
)

// terminal runs commands of the manual in a directory with a copy of the charts, and in another namespace than the manual's.
type terminal struct {
	*suite
	namespace, dir string
}

func (h *suite) newTerminal(namespace string) *terminal {
	t := &terminal{suite: h, namespace: namespace, dir: h.TempDir()}
	h.must(os.CopyFS(filepath.Join(t.dir, "charts"), os.DirFS(filepath.Join(stack.Root(), "charts"))))
	return t
}

// run makes the replacements in the commands, runs them, and returns their output.
func (t *terminal) run(commands string, replacements ...replacement) string {
	t.Helper()
	commands = t.replaced(commands, replacements...)
	// The manual's namespaces, dns and network, become the terminal's.
	commands = regexp.MustCompile(`( -n | --namespace[ =]|/namespaces/)(dns|network)\b`).ReplaceAllString(commands, "${1}"+t.namespace)
	commands = strings.ReplaceAll(commands, ".dns.svc", "."+t.namespace+".svc")
	t.Log(commands)
	return t.shell(t.dir, commands)
}

// runExpectingFailure is like run, for a command that must exit with an error.
func (t *terminal) runExpectingFailure(command string) string {
	t.Helper()
	return t.run("! " + command)
}

// runDocumented runs the commands that are the first group of a pattern in a page.
func (t *terminal) runDocumented(page, pattern string, replacements ...replacement) string {
	t.Helper()
	return t.run(t.documented(page, pattern), replacements...)
}

// replacement adapts a command or an example of the manual to the test.
type replacement struct{ oldText, newText string }

func replace(oldText, newText string) replacement { return replacement{oldText, newText} }

// replaced makes the replacements in order. The old text must exist, so that no command uses the address of a changed example.
func (h *suite) replaced(text string, replacements ...replacement) string {
	h.Helper()
	for _, r := range replacements {
		if !strings.Contains(text, r.oldText) {
			h.Fatalf("want %q in\n%s", r.oldText, text)
		}
		text = strings.ReplaceAll(text, r.oldText, r.newText)
	}
	return text
}

// example returns a file of the checkout, with replacements.
func (h *suite) example(file string, replacements ...replacement) string {
	h.Helper()
	const wholeFile = `(?s)(.*)`
	return h.replaced(h.documented(file, wholeFile), replacements...)
}

func (t *terminal) write(file, text string) {
	t.Helper()
	t.must(os.WriteFile(filepath.Join(t.dir, file), []byte(text), 0o600))
}

func (t *terminal) edit(file string, replacements ...replacement) {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(t.dir, file))
	t.must(err)
	t.write(file, t.replaced(string(text), replacements...))
}

// alias defines a command. It is a script, so that xargs finds it, too.
func (t *terminal) alias(name, command string) {
	t.write(name, "#!/bin/sh\nexec "+command+` "$@"`+"\n")
	t.must(os.Chmod(filepath.Join(t.dir, name), 0o700))
}

// addProgram makes one of our programs available under a name.
func (t *terminal) addProgram(name, program string) {
	file, err := stack.Program(t.Context(), program)
	t.must(err)
	t.alias(name, file)
}

// kubectlInNamespace runs kubectl in the terminal's namespace.
func (t *terminal) kubectlInNamespace(args ...string) string {
	t.Helper()
	return t.kubectl(t.namespace, args...)
}

func (t *terminal) apply(manifest string) {
	t.Helper()
	_, err := t.KubectlWithInput(t.Context(), manifest, "apply", "--namespace", t.namespace, "--filename=-")
	t.must(err)
}

// await runs kubectl wait.
func (t *terminal) await(condition string, objects ...string) {
	t.Helper()
	t.kubectlInNamespace(append([]string{"wait", "--for=" + condition, "--timeout=" + waitTimeout.String()}, objects...)...)
}

// awaitOutput waits until the output of kubectl matches a pattern, and returns the last group.
func (t *terminal) awaitOutput(pattern string, args ...string) string {
	t.Helper()
	var found []string
	t.eventually(func(context.Context) error {
		out, err := t.Kubectl(t.Context(), append([]string{"--namespace", t.namespace}, args...)...)
		found = regexp.MustCompile(pattern).FindStringSubmatch(out)
		if found == nil && err == nil {
			return fmt.Errorf("want %s in\n%s", pattern, out)
		}
		return err
	})
	return found[len(found)-1]
}

// stop scales the Deployment of a component to zero, and waits until its only pod is gone. It returns a function that starts it again.
func (t *terminal) stop(component string) (start func()) {
	pod := t.pod(t.namespace, component)
	selector := "--selector=app.kubernetes.io/name=spokedns-" + component
	t.kubectlInNamespace("scale", "deployment", selector, "--replicas=0")
	t.await("delete", "pod/"+pod.Name)
	return func() { t.kubectlInNamespace("scale", "deployment", selector, "--replicas=1") }
}

// nsupdate sends updates that are signed with the file tsig.key.
func (t *terminal) nsupdate(server, zone string, updates ...string) {
	t.Helper()
	host, port, err := net.SplitHostPort(server)
	t.must(err)
	t.run(fmt.Sprintf("nsupdate -k tsig.key <<END\nserver %s %s\nzone %s\n%s\nsend\nEND", host, port, zone, strings.Join(updates, "\n")))
}

// useKey writes the file tsig.key.
func (t *terminal) useKey(key stack.TSIGKey) {
	t.write("tsig.key", fmt.Sprintf("key %q { algorithm %s; secret %q; };\n", key.Name, key.Algorithm, key.Secret))
}

// newBIND starts a server with the zone example.org, which pods can reach.
func (h *suite) newBIND(name string) *stack.Named {
	servers := stack.New(h.TempDir())
	h.Cleanup(servers.Close)
	bind, err := servers.Named(h.Context(), stack.NamedConfig{Name: name, Zones: []string{"example.org"}, Host: h.Cluster.HostIP.String()})
	h.must(err)
	return bind
}

// queryingClient queries names continuously during a procedure.
type queryingClient struct {
	suite   *suite
	lookups *cluster.Lookups
}

func (h *suite) startQuerying(server string, names ...string) queryingClient {
	return queryingClient{suite: h, lookups: h.startLookups(server, names...)}
}

func (c queryingClient) stopAndExpectNoFailures() {
	c.suite.expectNoFailures(c.suite.procedureName(), c.suite.stopLookups(c.lookups))
}

// requireNoRecords waits until the name has no records of the type, and ends the test after a failure.
func (h *suite) requireNoRecords(server, name, typ string) {
	h.Helper()
	h.requireAnswer(server, name, typ)
}

// requireAnswer is like awaitAnswer, but ends the test after a failure.
func (h *suite) requireAnswer(server, name, typ string, values ...string) {
	h.Helper()
	h.must(stack.EventuallyAnswers(h.Context(), server, name, typ, values...))
}

func (h *suite) procedureName() string { return path.Base(h.Name()) }

func (h *suite) isInstalled(namespace, name string) bool {
	return h.kubectl(namespace, "get", "secrets", "--selector=owner=helm,name="+name, "--output=name") != ""
}

// describeFailure logs the state of namespaces if the test has failed.
func (h *suite) describeFailure(namespaces ...string) {
	if !h.Failed() {
		return
	}
	for _, namespace := range namespaces {
		for _, args := range [][]string{
			{"get", "pods"}, {"get", "spokedns", "--output=wide"}, {"get", "events", "--field-selector=type!=Normal"},
			{"logs", "--selector=!job-name", "--all-containers", "--prefix", "--tail=10"},
		} {
			h.Log(h.Kubectl(h.Context(), append(args, "--namespace", namespace)...))
		}
	}
}
