package simulation

import (
	"cmp"
	"context"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/spokedns/spokedns/internal/edittest"
	"github.com/spokedns/spokedns/webhook/config"
	"github.com/spokedns/spokedns/webhook/status"
)

const (
	sameMeaning    property = "an edit that means the same changes nothing"
	removesNothing property = "a reference to nothing removes nothing"
	visible        property = "damage is visible"
	revertRestores property = "a revert restores everything"
)

// sampledEdits matches the edits that run without EDITS=all. The dots around a number match the brackets of an index, as in rules[2].
var sampledEdits = regexp.MustCompile(strings.Join([]string{
	`^view public misspell rules.2..match.ingress`,
	`^view public misspell key rules.5`,
	`^view public remove rules.2..match.ingr`,
	`^settings all misspell externalDNSFilters.ingressClasses.0`,
	`^settings all remove names$`,
}, "|"))

// Each subtest makes one generated edit, such as a misspelling, in a working configuration, and then reverts it.
func TestEditsKeepAllProperties(t *testing.T) {
	seed := must(strconv.ParseUint(cmp.Or(os.Getenv("EDITS_SEED"), "1"), 10, 64))
	generated, rejected := 0, 0
	for i, e := range edittest.Generate(workingSetup(), seed) {
		isSelected := os.Getenv("EDITS") == "all" || sampledEdits.MatchString(e.String())
		if !isEditOfFile(e) || !isSelected {
			continue
		}
		generated++
		files := validFiles(e)
		if len(files) == 0 {
			rejected++
			continue
		}

		deliveries := []delivery{byReload, byRestart}
		how := deliveries[(uint64(i)+seed)%2] // they alternate, and the seed decides which is first
		t.Run(e.String()+" by "+string(how), func(t *testing.T) {
			withWorkingSetup(t, func(ctx context.Context, t *testing.T, r *editRun) { checkEdit(ctx, t, r, e, files, how) })
		})
	}
	t.Logf("%d edits were generated, of which the webhook rejects %d", generated, rejected)
	if generated == rejected {
		t.Error("no edit was applied")
	}
}

// isEditOfFile reports whether an edit makes sense for a configuration file. The generator treats views, targets and the other settings
// as separate objects. But a file cannot be restored in parts, and the other settings are no named object that could change as a whole.
func isEditOfFile(e edittest.Edit) bool {
	changesSettingsAsAWhole := e.Object.Kind == settingsKind && e.Field == ""
	return e.Operation != edittest.Restore && !changesSettingsAsAWhole
}

// validFiles returns the steps of an edit that the webhook accepts. The other steps would not change its configuration.
func validFiles(e edittest.Edit) (files []*config.File) {
	for _, step := range e.Steps {
		if f, err := fileOf(step); err == nil {
			files = append(files, f)
		}
	}
	return files
}

// checkEdit applies the files of an edit in turn, checks their effect, and reverts to the original configuration.
func checkEdit(ctx context.Context, t *testing.T, r *editRun, e edittest.Edit, files []*config.File, how delivery) {
	t.Helper()
	original := r.file
	before := r.zones()
	for _, f := range files {
		if err := r.apply(ctx, f, how); err != nil {
			t.Logf("the former configuration continues: %v", err)
		}
		r.settle(ctx)
	}

	changes := r.takeChanges()
	wasDelivered := r.file != original
	switch {
	case len(changes) > 0 && e.MeansTheSame():
		t.Errorf("%s: %s", sameMeaning, changes[0])
	case len(changes) > 0 && refersToNothing(e):
		t.Errorf("%s: %s", removesNothing, changes[0])
	case refersToNothing(e) && wasDelivered:
		checkReport(t, r, e)
	}
	checkStates(t, r)

	if err := r.apply(ctx, original, how); err != nil {
		t.Fatal(err)
	}
	r.settle(ctx)
	checkZonesRestored(t, e, before, r.zones())
}

// checkZonesRestored compares the lines of the zones before an edit with those after its revert.
func checkZonesRestored(t *testing.T, e edittest.Edit, before, after []string) {
	t.Helper()
	if e.Field == "externalDNS.txtOwnerID" { // another owner ID is another cluster, which stays listed until takeover removes it
		isListOfClusters := func(line string) bool { return strings.Contains(line, " _shared.") }
		before, after = slices.DeleteFunc(before, isListOfClusters), slices.DeleteFunc(after, isListOfClusters)
	}

	missing := slices.DeleteFunc(slices.Clone(before), func(line string) bool { return slices.Contains(after, line) })
	added := slices.DeleteFunc(after, func(line string) bool { return slices.Contains(before, line) })
	if len(missing)+len(added) > 0 {
		t.Errorf("%s: missing: %q; added: %q", revertRestores, missing, added)
	}
}

// refersToNothing reports whether an edit misspells the name of something. A misspelled address, duration or host to publish is just
// another one.
func refersToNothing(e edittest.Edit) bool {
	text, isText := e.Old.(string)
	isName := isText && e.Field != "static[]" && e.Field != "hostPart.address" && text != listedHost
	misspellsName := e.Operation == edittest.Misspell && isName
	return e.Operation == edittest.MisspellKey || misspellsName
}

// checkReport checks that the webhook names the field and the correct value of a misspelled rule or filter, unless that was unused.
func checkReport(t *testing.T, r *editRun, e edittest.Edit) {
	t.Helper()
	if !strings.HasPrefix(e.Field, "rules[].match.") && !strings.HasPrefix(e.Field, "externalDNSFilters.") {
		return
	}
	notes := strings.Join(r.webhook.Current().Provider().Notes(), "\n")
	field := strings.TrimSuffix(strings.TrimPrefix(e.Field, "rules[]."), "[]") // rules[].match.hosts[] becomes match.hosts
	correct, _ := e.Old.(string)                                               // if the old value is no string, any suggestion matches
	isReported := regexp.MustCompile(field + `: .*did you mean "[^"]*` + regexp.QuoteMeta(correct)).MatchString(notes)
	wantReport := correct != unusedGateway
	if isReported != wantReport {
		t.Errorf("%s: the notes are %q", removesNothing, notes)
	}
}

// checkStates checks that each name that is shown as published has an answer.
func checkStates(t *testing.T, r *editRun) {
	t.Helper()
	for _, n := range r.explain() {
		if n.State == status.Published && len(r.serverOf(n.View).records().at(n.Host)) == 0 {
			t.Errorf("%s: %s is published in view %s, but has no record", visible, n.Host, n.View)
		}
	}
}
