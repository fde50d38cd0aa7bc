package doctor

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"

	"github.com/spokedns/spokedns/webhook/command/internal/pod"
)

// checkRelease checks the objects of a release with the user's permissions, and runs all other checks in one of its pods.
func (opts *flags) checkRelease(ctx context.Context, found *pod.Pod, args, externalDNSFlags []string, to io.Writer) error {
	all := &report{}
	all.addProblems(found.Problems(ctx))
	if !slices.ContainsFunc(all.Checks, func(c result) bool { return c.Check == "pods" }) {
		all.add(passed, "pods", "the release's pods are ready. The following checks are for "+found.Namespace+"/"+found.Name, "")
	}

	externalDNSFlags, _ = found.ExternalDNSFlags(externalDNSFlags) // flags with unknown values are not checked
	var stdout, stderr bytes.Buffer
	args = slices.Concat([]string{"doctor"}, found.Arguments(args), []string{"--output=json", "--"}, externalDNSFlags)
	err := found.Exec(ctx, args, nil, &stdout, &stderr)
	var inside report
	hasRun := json.Unmarshal(stdout.Bytes(), &inside) == nil

	// Both sides check the Service of the name server.
	all.Checks = slices.DeleteFunc(all.Checks, func(own result) bool {
		return slices.ContainsFunc(inside.Checks, func(c result) bool { return c.Message == own.Message })
	})
	all.Checks = slices.Concat(all.Checks, inside.Checks, sendProbes(ctx, inside.Probes, afterPod))
	all.protectDNSRecords(sync.OnceValue(func() map[string]string { return found.AddressRecords(ctx) }))
	all.addProblems(found.PossibleCauses(ctx, all.problemText()))
	if !hasRun { // this comes last, because the release is not the cause of kubectl's errors
		all.add(failed, "all", strings.TrimSpace(fmt.Sprintf("the checks cannot run in pod %s: %v. %s", found.Name, err, &stderr)), "")
	}
	return all.write(to, opts.Output)
}

// protectDNSRecords corrects the advice to take over names that a DNSRecord manages. The pod may not read these objects, and their records
// have no ownership record. dnsRecords returns them by host.
func (r *report) protectDNSRecords(dnsRecords func() map[string]string) {
	for i, c := range r.Checks {
		if !strings.Contains(c.Message+c.Fix, "spokedns takeover") {
			continue
		}
		managed := slices.DeleteFunc(slices.Clone(c.Hosts), func(host string) bool { return dnsRecords()[host] == "" })
		if len(managed) == 0 {
			continue
		}
		fix := dnsRecords()[managed[0]] + " manages " + managed[0]
		if len(managed) > 1 {
			fix += fmt.Sprintf(", and other DNSRecords manage %d more of these names", len(managed)-1)
		}
		fix += ". Remove such a name from the object that requests it, or delete its DNSRecord"
		if len(managed) < len(c.Hosts) && c.Fix != "" {
			fix += ". After that, for the other names: " + c.Fix
		}
		r.Checks[i].Fix = fix
	}
}

func (r *report) addProblems(problems []pod.Problem) {
	statusOf := map[pod.Severity]status{pod.Broken: failed, pod.Suspicious: warning, pod.Unchecked: skipped}
	for _, p := range problems {
		r.add(statusOf[p.Severity], p.Check, p.Message, p.Fix)
	}
}

// problemText returns the messages of all failures and warnings.
func (r *report) problemText() string {
	var messages []string
	for _, c := range r.Checks {
		if c.Status != failed && c.Status != warning {
			continue
		}
		if c.View != "" {
			c.Message = "view " + c.View + ": " + c.Message
		}
		messages = append(messages, oneLine(c.Message))
	}
	return strings.Join(messages, "\n")
}
