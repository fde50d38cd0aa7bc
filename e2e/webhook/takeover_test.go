package webhook_test

import (
	"bytes"
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/spokedns/spokedns/e2e/stack"
)

// prompt answers the question of a command when it is printed.
type prompt struct {
	text   []byte
	answer func()
}

func (p *prompt) Write(b []byte) (int, error) {
	p.text = append(p.text, b...)
	if bytes.HasSuffix(p.text, []byte("[y/N] ")) {
		p.answer()
	}
	return len(b), nil
}

// takeoverDeletesOnlyWhatIsCertain runs in the network namespace of TestDoctor. There, old.owned.org belongs to the owner "default", and
// no object requests it. takeover must keep that name in every case but the last.
func takeoverDeletesOnlyWhatIsCertain(t *testing.T, api *stack.APIServer) {
	setIngressHost := func(host string) {
		const object = `---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: new}
spec:
  rules: [{host: %s.owned.org}]`
		if err := api.ApplyYAML(t.Context(), fmt.Sprintf(object, host)); err != nil {
			t.Error(err)
		}
	}
	const neutralFlag = "--policy=sync" // avoids an empty argument in cases without a flag
	for _, c := range []struct {
		config       string // more settings of the webhook
		flag         string // of external-dns
		hostAtPrompt string // the Ingress changes to this host while takeover waits for the answer
		answer       string
		want         string // part of the output
	}{
		{hostAtPrompt: "new", answer: "n", want: "nothing was written"},
		{hostAtPrompt: "old", answer: "y", want: "have changed meanwhile"},
		{flag: "--exclude-domains=old.owned.org", hostAtPrompt: "new", answer: "y", want: "domain filter"},
		{flag: "--fqdn-template={{.Name}}.owned.org", hostAtPrompt: "new", answer: "y", want: "has no address yet"},
		{config: "kubernetes: {kinds: [service]}", hostAtPrompt: "new", answer: "y", want: "kind ingress"},
		{hostAtPrompt: "new", answer: "y", want: "Deleted 1 name "},
	} {
		setIngressHost("new")
		config := doctorConfig(t, "public", "owned.org", doctorBIND, "externalDNS: {txtOwnerID: green, txtWildcardReplacement: any}", c.config)
		cmd := exec.CommandContext(t.Context(), os.Getenv(doctorProgram), "takeover", "--kubeconfig="+api.Kubeconfig, "--from-owner=default",
			"--delete-unrequested", config, "--", "--source=ingress", cmp.Or(c.flag, neutralFlag))
		stdin, err := cmd.StdinPipe()
		if err != nil {
			t.Fatal(err)
		}
		out := &prompt{answer: func() {
			setIngressHost(c.hostAtPrompt)
			fmt.Fprintln(stdin, c.answer)
		}}
		cmd.Stdout, cmd.Stderr = out, out
		runErr := cmd.Run()
		remaining, err := stack.Query(t.Context(), firstServer+":53", "old.owned.org", "A")
		isDeleted := len(remaining) == 0
		wantDeleted := strings.HasPrefix(c.want, "Deleted")
		if err != nil || isDeleted != wantDeleted || !bytes.Contains(out.text, []byte(c.want)) {
			t.Errorf("%+v: the command returns %v, and the name has %v, %v:\n%s", c, runErr, remaining, err, out.text)
		}
	}
}
