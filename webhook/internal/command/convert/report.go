package convert

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/internal/shell"
)

// report prints the notes and the remaining steps, and last what could not be converted.
func (c *conversion) report(to io.Writer) {
	for _, note := range c.notes {
		fmt.Fprintln(to, "note:", note)
	}
	fmt.Fprint(to, "\nWith the values in my-values.yaml, continue in a checkout of spokedns (docs/guides/two-releases.md):\n")
	for i, step := range append(c.preparations, c.steps()...) {
		fmt.Fprintf(to, "\n%d. %s\n", i+1, strings.ReplaceAll(step, "\n", "\n    "))
	}
	for _, problem := range c.problems {
		fmt.Fprintln(to, "\nNOT CONVERTED:", problem)
	}
}

// steps returns the steps from the installation on. Each has a line of text, and a line for each command.
func (c *conversion) steps() []string {
	first := c.instances[0]
	install := "helm upgrade --install dns charts/spokedns -n " + first.namespace + " --values my-values.yaml --wait"
	ownerFlags := c.fromOwnerFlags()

	steps := []string{
		"Install the release as a dry run, which writes nothing:\nhelm dependency build charts/spokedns\n" +
			install + " --set webhook.config.dryRun=true",
		"Compare it with DNS. Continue only if the plan has no change that you do not want:" + c.commandInPod("plan", nil, ownerFlags...),
		"Stop the old instances. If Flux or Argo CD manages them, suspend that first:" + c.stopCommands(),
	}
	if takeover := c.takeoverCommands(ownerFlags); takeover != "" {
		steps = append(steps,
			"Take over the other instance's names, whatever their prefix. Otherwise, they no longer follow their objects:"+takeover)
	}
	steps = append(steps,
		"End the dry run. The restart applies that at once:\n"+install+"\nkubectl -n "+first.namespace+" rollout restart deploy/dns-webhook",
		"When all works, uninstall the old releases. If `helm get manifest` lists Secrets or ConfigMaps that the values name, "+
			"first replace these by copies of your own.")
	if rollback := c.rollbackCommands(); rollback != "" { // the command is a comment, so that nobody runs it with the others
		steps = append(steps, "Only to go back: install the dry run again, and return the names to their old owner ID:"+
			strings.ReplaceAll(rollback, "\n", "\n# "))
	}
	return steps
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

func (c *conversion) stopCommands() (lines string) {
	for _, in := range c.instances {
		lines += "\nkubectl -n " + in.namespace + " scale " + in.object + " --replicas=0"
	}
	return lines
}

func (c *conversion) takeoverCommands(ownerFlags []string) (lines string) {
	for _, ownerFlag := range ownerFlags {
		lines += c.commandInPod("takeover", nil, ownerFlag, "--skip-unowned", "--no-dry-run")
	}
	return lines
}

// rollbackCommands returns the takeovers with which the instances that share a view get their names back from the new release.
func (c *conversion) rollbackCommands() (lines string) {
	fromNewRelease := "--from-owner=" + c.instances[0].ownership[ownerIDIndex]
	for _, in := range c.instances {
		if !c.needsTakeover(in) || !in.sharesView {
			continue
		}
		oldFlags := slices.Clone(in.selection)
		for i, flag := range ownershipFlags() {
			oldFlags = append(oldFlags, "--"+flag+"="+in.ownership[i])
		}
		lines += c.commandInPod("takeover", oldFlags, fromNewRelease, "--skip-unowned", "--no-dry-run")
	}
	return lines
}

// commandInPod returns a line break, followed by the command line that runs plan or takeover in the new pod.
func (c *conversion) commandInPod(command string, externalDNSFlags []string, args ...string) string {
	line := "\nkubectl -n " + c.instances[0].namespace + " exec -i deploy/dns-webhook -c webhook -- /spokedns " + command
	if slices.ContainsFunc(c.views, func(v *newView) bool { return v.scope.findsZonesAtService() }) {
		args = append(slices.Clip(args), "--timeout=15m") // Route 53 lists at most five zones in a second
	}
	for _, arg := range slices.Concat([]string{"--config=/etc/spokedns/config.yaml"}, args, []string{"--"}, externalDNSFlags, c.planFlags) {
		line += " " + shell.Quote(arg)
	}
	return line
}
