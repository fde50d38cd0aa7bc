package release_test

import (
	"context"
	"fmt"
	"net"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/e2e/stack"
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

// run runs commands, after replacing pairs of old and new text.
func (t *terminal) run(commands string, replacements ...string) string {
	t.Helper()
	commands = t.replaced(commands, replacements...)
	// The manual's namespaces, dns and network, become the terminal's.
	commands = regexp.MustCompile(`( -n | --namespace[ =]|/namespaces/)(dns|network)\b`).ReplaceAllString(commands, "${1}"+t.namespace)
	commands = strings.ReplaceAll(commands, ".dns.svc", "."+t.namespace+".svc")
	t.Log(commands)
	return t.shell(t.dir, commands)
}

// follow runs the commands that are the first group of a pattern in a page.
func (t *terminal) follow(page, pattern string, replacements ...string) string {
	t.Helper()
	unindented := strings.ReplaceAll(t.documented(page, pattern), "\n    ", "\n")
	return t.run(unindented, replacements...)
}

// replaced replaces pairs of old and new text. The old text must exist, so that no command uses the address of a changed example.
func (h *suite) replaced(text string, replacements ...string) string {
	h.Helper()
	for pair := range slices.Chunk(replacements, 2) {
		old, replacement := pair[0], pair[1]
		if !strings.Contains(text, old) {
			h.Fatalf("want %q in\n%s", old, text)
		}
		text = strings.ReplaceAll(text, old, replacement)
	}
	return text
}

// example returns a file of the checkout, with replacements.
func (h *suite) example(file string, replacements ...string) string {
	h.Helper()
	const wholeFile = `(?s)(.*)`
	return h.replaced(h.documented(file, wholeFile), replacements...)
}

func (t *terminal) write(file, text string) {
	t.Helper()
	t.must(os.WriteFile(filepath.Join(t.dir, file), []byte(text), 0o600))
}

func (t *terminal) edit(file string, replacements ...string) {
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

// kube runs kubectl in the terminal's namespace.
func (t *terminal) kube(args ...string) string {
	t.Helper()
	return t.kubectl(t.namespace, args...)
}

func (t *terminal) apply(manifest string) {
	t.Helper()
	_, err := t.Cluster.Kubectl(t.Context(), manifest, "apply", "--namespace", t.namespace, "--filename=-")
	t.must(err)
}

// await runs kubectl wait.
func (t *terminal) await(condition string, objects ...string) {
	t.Helper()
	t.kube(append([]string{"wait", "--for=" + condition, "--timeout=" + waitTimeout.String()}, objects...)...)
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
	t.kube("scale", "deployment", selector, "--replicas=0")
	t.await("delete", "pod/"+pod.Name)
	return func() { t.kube("scale", "deployment", selector, "--replicas=1") }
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

// keepsAnswering starts a client. The returned function stops it, and fails the test if a query has failed.
func (h *suite) keepsAnswering(server string, names ...string) (stop func()) {
	lookups := h.startLookups(server, names...)
	return func() { h.expectNoFailures(h.procedureName(), h.stopLookups(lookups)) }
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
