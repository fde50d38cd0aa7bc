package pod

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/internal/listwatch"
	"github.com/spokedns/spokedns/webhook/server/commandline"
)

// errKilled is the result of a command whose container has ended.
var errKilled = errors.New("the webhook's container has ended while the command ran in it: run it again")

// Exec runs spokedns in the pod. stdin can be nil. The error is a commandline.ExitStatus only if spokedns itself has exited with it.
func (p *Pod) Exec(ctx context.Context, args []string, stdin io.Reader, stdout, stderr io.Writer) error {
	inPod := []string{"exec", p.Name, "--container=" + container, fmt.Sprint("--stdin=", stdin != nil), "--", "/spokedns"}
	kubectl := p.kubectl(ctx, slices.Concat(inPod, args)...)
	var printed bytes.Buffer
	kubectl.Stdin, kubectl.Stdout, kubectl.Stderr = stdin, stdout, &printed
	if stdin == nil {
		kubectl.Stdin = os.Stdin // only for the plugin of a login, which may ask the user
	}
	err := kubectl.Run()

	// kubectl adds this line to the messages of a command. It would make a plan with changes look like an error.
	status := kubectl.ProcessState.ExitCode()
	messages, hasRun := strings.CutSuffix(printed.String(), fmt.Sprintf("command terminated with exit code %d\n", status))
	const highestOwnStatus, killed = 3, 137
	switch {
	case err == nil:
	case hasRun && status <= highestOwnStatus:
		err = commandline.ExitStatus(status)
	case hasRun && status == killed:
		err = errKilled
	default:
		return fmt.Errorf("kubectl exec in pod %s/%s has failed: %w", p.Namespace, p.Name, cmp.Or(ctx.Err(), kubectlError(messages), err))
	}
	fmt.Fprint(stderr, messages)
	return err
}

// kubectlError returns the messages of a failed kubectl as an error, or nil if there are none.
func kubectlError(messages string) error {
	switch messages = strings.TrimSpace(messages); {
	case messages == "":
		return nil
	case strings.Contains(messages, " is forbidden: "):
		return &listwatch.Refusal{Code: http.StatusForbidden, Message: messages}
	}
	return errors.New(messages)
}

// kubectl returns a command for the pod's namespace. With kubectl, every kind of login and proxy works.
func (p *Pod) kubectl(ctx context.Context, args ...string) *exec.Cmd {
	selection := []string{"--context=" + p.cluster.Context, "--namespace=" + p.Namespace}
	command := exec.CommandContext(ctx, "kubectl", slices.Concat(selection, args)...)
	command.Env = append(os.Environ(), "KUBECONFIG="+p.cluster.Kubeconfig)
	return command
}
