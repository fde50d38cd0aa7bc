package convert

import (
	"fmt"
	"hash/crc32"
	"io"
	"path"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/internal/plaintext"
	"github.com/spokedns/spokedns/internal/shell"
)

// step is something that users have to do.
type step struct {
	text     string
	commands []string
}

func newStep(text string, commands ...string) step { return step{text, commands} }

// report prints the notes and the remaining steps, and last what could not be converted. All of them can quote the manifests.
func (c *conversion) report(to io.Writer) {
	for _, note := range c.notes {
		fmt.Fprintln(to, "note:", plaintext.Line(note))
	}
	fmt.Fprint(to, "\nWith the values in my-values.yaml, continue in a checkout of spokedns (docs/migrate/external-dns.md):\n")
	for i, s := range append(c.preparations, c.steps()...) {
		fmt.Fprintf(to, "\n%d. %s\n", i+1, plaintext.Line(s.text))
		for _, command := range s.commands {
			fmt.Fprintf(to, "    %s\n", plaintext.Line(command))
		}
	}
	for _, problem := range c.problems {
		fmt.Fprintln(to, "\nNOT CONVERTED:", plaintext.Line(problem))
	}
}

// helmRelease returns the name of the new release. It follows from the name of the first instance, so that no other conversion in the
// namespace has it: deployment/external-dns-public becomes dns-public.
func (c *conversion) helmRelease() string {
	first := c.instances[0]
	workload := strings.ReplaceAll(path.Base(first.object), ".", "-")
	name := strings.TrimPrefix(workload, "external-")
	isOldRelease := func(in *instance) bool { return in.Metadata.Labels["app.kubernetes.io/instance"] == name }
	if !strings.HasPrefix(workload, "external-dns") || slices.ContainsFunc(c.instances, isOldRelease) {
		name = workload + "-spokedns"
	}
	const maxLength, hashLength = 42, 8 // the chart shortens longer names
	if len(name) > maxLength {
		name = fmt.Sprintf("%s%08x", name[:maxLength-hashLength], crc32.ChecksumIEEE([]byte(name)))
	}
	return name
}

// deployment returns the name of the new release's objects.
func (c *conversion) deployment() string { return c.helmRelease() + "-webhook" }

// steps returns the steps from the installation on.
func (c *conversion) steps() []step {
	first := c.instances[0]
	install := "helm upgrade --install " + c.helmRelease() + " charts/spokedns -n " + first.namespace + " --values my-values.yaml --wait"
	ownerFlags := c.fromOwnerFlags()

	steps := []step{
		newStep("Install the release as a dry run, which writes nothing:",
			"helm dependency build charts/spokedns", install+" --set webhook.config.dryRun=true"),
		newStep("Compare it with DNS. Continue only if the plan has no change that you do not want:", c.commandInPod("plan", nil, ownerFlags...)),
	}
	steps = append(steps, c.operatorSteps()...)
	steps = append(steps, newStep("Stop the old instances. If Flux or Argo CD manages them, suspend that first:", c.stopCommands()...))
	if takeover := c.takeoverCommands(); takeover != nil {
		steps = append(steps,
			newStep("Take over the other instance's names, whatever their prefix. Otherwise, they no longer follow their objects:", takeover...))
	}
	steps = append(steps, newStep("End the dry run. The restart applies that at once:",
		install, "kubectl -n "+first.namespace+" rollout restart deploy/"+c.deployment()))
	ending := len(steps)
	if slices.ContainsFunc(c.instances, func(in *instance) bool { return slices.Contains(in.sources, "crd") }) {
		steps = append(steps, newStep("If `helm get manifest` of an old release lists the CRD of DNSEndpoints, upgrade that release to add the "+
			"annotation helm.sh/resource-policy=keep to it. Otherwise, the next step deletes all DNSEndpoints."))
	}
	steps = append(steps, newStep(c.uninstallStep()))
	if account := c.values.get("serviceAccount.name"); account != nil {
		steps = append(steps, newStep(fmt.Sprintf("If that has deleted the ServiceAccount %s, set webhook.serviceAccount.create to true, "+
			"and repeat step %d.", account, len(c.preparations)+ending)))
	}
	return append(steps, c.stepsBack()...)
}

// stepsBack returns what the old instances need to own their names again. The commands are comments, so that nobody runs them with the
// others.
func (c *conversion) stepsBack() (steps []step) {
	if commands := c.rollbackCommands(); commands != nil {
		for i := range commands {
			commands[i] = "# " + commands[i]
		}
		steps = append(steps, newStep("Only to go back (see the guide): repeat the dry run's installation, and let the old instances own "+
			"their names:", commands...))
	}
	for _, in := range c.instances {
		if c.needsTakeover(in) && !in.sharesView {
			flags := strings.Join(c.instances[0].ownershipArgs(), " ")
			steps = append(steps, newStep("Only to go back (see the guide): give "+in.object+" these flags:", "# "+flags))
		}
	}
	return steps
}

// ownershipArgs returns the ownershipFlags with the values of the instance.
func (in *instance) ownershipArgs() (args []string) {
	for i, flag := range ownershipFlags() {
		args = append(args, "--"+flag+"="+in.ownership[i])
	}
	return args
}

// needsTakeover reports whether the new release, which gets the owner ID and prefix of the first instance, would not own an instance's
// records.
func (c *conversion) needsTakeover(in *instance) bool {
	return c.values.get("externalDNS.registry") == "txt" && !slices.Equal(in.ownership, c.instances[0].ownership)
}

// fromOwnerFlags returns one --from-owner for each owner ID whose names must be taken over.
func (c *conversion) fromOwnerFlags() (ownerFlags []string) {
	for _, in := range c.instances {
		if c.needsTakeover(in) {
			ownerFlags = appendNew(ownerFlags, "--from-owner="+in.ownership[ownerIDIndex])
		}
	}
	return ownerFlags
}

func (c *conversion) stopCommands() (lines []string) {
	for _, in := range c.instances {
		lines = append(lines, "kubectl -n "+in.namespace+" scale "+in.object+" --replicas=0")
	}
	return lines
}

func (c *conversion) takeoverCommands() (lines []string) {
	for _, in := range c.instances {
		if c.needsTakeover(in) {
			lines = appendNew(lines, in.takeoverCommand(in, nil))
		}
	}
	return lines
}

// rollbackCommands returns the takeovers with which the instances that share a view get their names back from the new release, and with
// which aliases get the ownership records of an older external-dns.
func (c *conversion) rollbackCommands() (lines []string) {
	const stopped = "--stopped" // the release is a dry run again, but its last heartbeat is recent
	for _, in := range c.instances {
		if in.hasFormerAliases() && c.release != in.Release {
			lines = appendNew(lines, in.takeoverCommand(c.instances[0], nil, stopped))
		}
	}
	for _, in := range c.instances {
		if c.needsTakeover(in) && in.sharesView {
			lines = append(lines, in.takeoverCommand(c.instances[0], slices.Concat(in.selection, in.ownershipArgs()), stopped))
		}
	}
	return lines
}

// takeoverCommand returns the command that takes the names of an owner, with ownership records that the instance could read.
func (in *instance) takeoverCommand(from *instance, externalDNSFlags []string, more ...string) string {
	args := append([]string{"--from-owner=" + from.ownership[ownerIDIndex], "--skip-unowned", "--no-dry-run"}, more...)
	if in.hasFormerAliases() {
		args = append(args, "--external-dns-version="+in.Release)
	}
	return in.commandInPod("takeover", externalDNSFlags, args...)
}

// commandInPod returns the command line that runs plan or takeover in the new pod.
func (c *conversion) commandInPod(command string, externalDNSFlags []string, args ...string) string {
	line := "kubectl -n " + c.instances[0].namespace + " exec -i deploy/" + c.deployment() + " -c webhook -- /spokedns " + command
	if slices.ContainsFunc(c.views, func(v *newView) bool { return v.scope.findsZonesAtService() }) {
		args = append(slices.Clip(args), "--timeout=15m") // Route 53 lists at most five zones in a second
	}
	for _, arg := range slices.Concat([]string{"--config=/etc/spokedns/config.yaml"}, args, []string{"--"}, externalDNSFlags, c.planFlags) {
		line += " " + shell.Quote(arg)
	}
	return line
}
