package doctor

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"slices"

	"github.com/spokedns/spokedns/webhook/internal/pod"
)

// checkRelease checks the pods of a release with the user's permissions, and runs all other checks in one of them.
func (own *flags) checkRelease(ctx context.Context, found *pod.Pod, args, externalDNSFlags []string, to io.Writer) error {
	all := &report{}
	for _, p := range found.Problems(ctx) {
		status := failed
		if p.IsStarting {
			status = warning
		}
		all.add(status, "pods", p.Message, "`"+p.Command+"` has the details")
	}
	if len(all.Checks) == 0 {
		all.add(passed, "pods", "the webhook's pods are ready. The other checks ran in "+found.Namespace+"/"+found.Name, "")
	}
	if found.HasExternalDNSFlag("dry-run") {
		all.add(warning, "pods", "external-dns does not pass its --dry-run on to webhooks, so that flag prevents no change",
			"remove it, and set webhook.config.dryRun for a dry run")
	}
	var stdout, stderr bytes.Buffer
	args = slices.Concat([]string{"doctor"}, found.Arguments(args), []string{"--output=json", "--"}, externalDNSFlags)
	err := found.Exec(ctx, args, nil, &stdout, &stderr)
	var inside report
	if json.Unmarshal(stdout.Bytes(), &inside) != nil {
		all.add(failed, "all", fmt.Sprintf("the checks cannot run in pod %s (%v): %s", found.Name, err, &stderr), "")
	}
	all.Checks = append(all.Checks, inside.Checks...)
	return all.write(to, own.Output)
}
