package controller

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/spokedns/spokedns/internal/edittest"
	"github.com/spokedns/spokedns/internal/sampletest"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
)

// sampleOfEdits matches the names of the edits that run without EDITS=all. A name has the form "object operation path=value".
const sampleOfEdits = `public rename in two steps=0|` +
	`internal recreate|` +
	`inner replace|` +
	`second misspell metadata|` +
	`public remove spec.dnssecPolicy|` +
	`misspell spec.recordNamespaces|` +
	`misspell spec.recordsFrom.*matchLabels.dns|` +
	`(own|first|inner) recreate|` +
	`restore .3 1 7|` +
	`label of other zones|` +
	`inner from sibling spec(.address=192.0.2.1)?$|` +
	`second rename with|` +
	`public retain and return|` +
	`public split`

// editSettled is how long the controller gets after an edit.
const editSettled = 8 * time.Second

// clockOffset keeps the test and the controller from acting at the same instant.
const clockOffset = time.Second / 3

// replaceMachine is the edit that gives a DNSServer the addresses of an empty server.
const replaceMachine edittest.Operation = "replace the machine"

func TestEditsKeepAllProperties(t *testing.T) {
	seed, err := strconv.ParseUint(cmp.Or(os.Getenv("EDITS_SEED"), "1"), 10, 64)
	if err != nil {
		t.Fatal(err)
	}
	setup := readSetup(t)
	schemas := readSchemas(t)
	sample := regexp.MustCompile(sampleOfEdits)
	generated, rejected, broken := map[string]int{}, map[string]int{}, map[string]int{}

	kindOf := func(e edittest.Edit) string { return cmp.Or(e.Object.Kind, "restore") }
	var selected []edittest.Edit
	for _, e := range slices.Concat(edittest.Generate(setup, seed), serverEdits(setup), zoneEdits(setup, seed)) {
		if os.Getenv("EDITS") != "all" && !sample.MatchString(e.String()) {
			continue
		}
		kind := kindOf(e)
		generated[kind]++
		if schemas.rejects(e) {
			rejected[kind]++
			continue
		}
		selected = append(selected, e)
	}
	for _, e := range sampletest.Of(selected) {
		passed := t.Run(e.String(), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { newEditFixture(t, schemas, setup).check(e) })
		})
		if !passed {
			broken[kindOf(e)]++
		}
	}
	t.Logf("generated: %v; rejected by the API server: %v; broke a property: %v", generated, rejected, broken)
}

func TestEditsCoverAllFields(t *testing.T) {
	setup := readSetup(t)
	got := slices.Concat(
		edittest.Unedited(setup, "DNSServer", "spec", reflect.TypeFor[v1alpha1.DNSServerSpec]()),
		edittest.Unedited(setup, "DNSZone", "spec", reflect.TypeFor[v1alpha1.DNSZoneSpec]()),
		edittest.Unedited(setup, "DNSRecord", "spec", reflect.TypeFor[v1alpha1.DNSRecordSpec]()),
	)
	want := []string{
		"spec.control.rndc.rotateAfter", // it changes a Secret, and no zone
		"spec.control.rndc.view",        // the simulated servers have no views
	}
	if !slices.Equal(got, want) {
		t.Errorf("testdata/edits.yaml lacks %q, want %q", got, want)
	}
}

func readSetup(t *testing.T) (setup edittest.Setup) {
	t.Helper()
	readYAML(t, "testdata/edits.yaml", &setup)
	return setup
}

// withField returns an object with another value at a path.
func withField(o edittest.Object, path, value string) edittest.Object {
	o.Fields = runtime.DeepCopyJSON(o.Fields)
	_ = unstructured.SetNestedField(o.Fields, value, strings.Split(path, ".")...)
	return o
}

// serverEdits returns the edits that change several fields of a DNSServer at once.
func serverEdits(setup edittest.Setup) (edits []edittest.Edit) {
	const site = "metadata.labels.site"
	for i, o := range setup {
		if o.Kind != "DNSServer" {
			continue
		}
		// replaceWith adds an edit that replaces o with some objects.
		replaceWith := func(operation edittest.Operation, description string, objects ...edittest.Object) {
			step := slices.Concat(setup[:i], objects, setup[i+1:])
			edits = append(edits, edittest.Edit{Operation: operation, Object: o, Path: description, Steps: []edittest.Setup{step}})
		}
		byHostName := withField(o, "spec.address", o.Name+":53") // another address of the same server
		twin := byHostName
		twin.Name = "twin"
		replaceWith(edittest.Respell, "as a host name", byHostName)
		replaceWith(edittest.Rename, "with a host name", twin)
		replaceWith(edittest.Copy, "as a secondary with a host name", o, withField(twin, "spec.role", "Secondary"))
		if o.Name != "inner" {
			continue
		}

		// inner, at the site office, is the only server of the internal example.org. The public example.org is at the site hub.
		onSpare := withField(o, "spec.address", "spare:53")
		replaceWith(replaceMachine, "", withField(onSpare, "spec.control.knot.socket", "/run/spare"))

		atSameAddress := withField(twin, "spec.address", "192.0.2.4:53")
		replaceWith(edittest.Copy, "with the label of other zones", o, withField(atSameAddress, site, "hub"))

		hubPrimary := setup[0]
		withSpecOfHub := withField(hubPrimary, site, "office")
		withSpecOfHub.Name = o.Name
		replaceWith(edittest.FromSibling, "spec", withSpecOfHub)
	}
	return edits
}

// withReferences lets DNSRecords name the new DNSZone, as the commit that renames it does.
func withReferences(step edittest.Setup, e edittest.Edit) edittest.Setup {
	step = slices.Clone(step)
	for i, o := range step {
		zone, _, _ := unstructured.NestedString(o.Fields, "spec", "zone", "name")
		if e.Operation == edittest.Rename && zone == e.Object.Name {
			step[i] = withField(o, "spec.zone.name", fmt.Sprint(e.New))
		}
	}
	return step
}

// editFixture is a working setup in which every zone has a record of another program.
type editFixture struct {
	*fixture
	schemas crdSchemas
	applied edittest.Setup
	leases  []string // the answers that another program has added during the edit
}

func newEditFixture(t *testing.T, schemas crdSchemas, setup edittest.Setup) *editFixture {
	t.Helper()
	w := &editFixture{fixture: newFixture(t), schemas: schemas}
	n := newNetwork(w.fixture)
	for _, name := range []string{"tsig", "rndc"} {
		key := map[string][]byte{"name": []byte(name), "secret": []byte(strings.Repeat("A", 44))} // any valid base64
		w.create(&corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: "dns", Name: name}, Data: key})
	}
	w.apply(setup)
	w.start()
	time.Sleep(clockOffset)
	for _, name := range []string{"first", "inner"} {
		w.servers[name].write(example, "dhcp-"+name+"."+example, "A", "203.0.113.99")
		w.servers[name].write("team.example", "dhcp.team.example", "A", "203.0.113.99")
	}
	time.Sleep(editSettled)
	if complaints := w.complaints(); complaints != "" {
		t.Fatalf("the setup does not work: %s", complaints)
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	n.expected = n.answers()
	return w
}

// lost returns the answers that were missing at any time.
func (w *editFixture) lost() []string {
	w.network.mu.Lock()
	defer w.network.mu.Unlock()
	return slices.Sorted(maps.Keys(w.network.lost))
}

// check applies an edit, restarts the controller, and reverts the edit.
func (w *editFixture) check(e edittest.Edit) {
	original, pause := w.applied, editSettled
	if e.Operation == edittest.Restore {
		pause = time.Second / 2
	}
	if e.Operation == edittest.Restore || e.Operation == slowRestore {
		w.loseObjects()
	}
	for _, step := range e.Steps {
		w.apply(withReferences(step, e))
		time.Sleep(pause)
		if !requestsRemoval(e) {
			w.writeLease()
		}
	}
	w.restart()
	time.Sleep(2*time.Second + clockOffset)
	w.checkStatus(e)

	w.apply(original)
	time.Sleep(editSettled)
	if w.complaints() != "" { // allow time for retries
		time.Sleep(2 * settled)
	}
	if lost := w.lost(); len(lost) > 0 && !requestsRemoval(e) {
		w.t.Errorf("the edit requests no removal, but these answers were lost: %q", lost)
	}
	isOnLastPrimary := func(answer string) bool { return strings.HasPrefix(answer, e.Object.Name+" "+example+" ") }
	isPrimary := e.Object.Kind == "DNSServer" && slices.Contains([]string{"first", "inner"}, e.Object.Name)
	if lost := w.lost(); e.Operation == edittest.Recreate && isPrimary && slices.ContainsFunc(lost, isOnLastPrimary) {
		w.t.Errorf("a requested zone has left its last primary: %q", lost)
	}
	// No DNSServer names the spare server after the revert.
	answers := slices.DeleteFunc(w.network.answers(), func(answer string) bool { return strings.HasPrefix(answer, "spare ") })
	expected := slices.Concat(w.network.expected, w.leases)
	missing, added := lacking(expected, answers), lacking(answers, expected)
	if complaints := w.complaints(); len(missing)+len(added) > 0 || complaints != "" {
		w.t.Errorf("after the revert, %q are missing, %q are added, and the statuses say %q", missing, added, complaints)
	}
}

// writeLease lets another program add a name on the primary of the public example.org.
func (w *editFixture) writeLease() {
	name := fmt.Sprint("lease", len(w.leases))
	w.servers["first"].write(example, name+"."+example, "A", "203.0.113.98")
	for _, server := range []string{"first", "second", "follower"} {
		w.leases = append(w.leases, server+" "+example+" "+name+" A=203.0.113.98")
	}
}

// checkStatus checks the statuses and answers while an edit is applied.
func (w *editFixture) checkStatus(e edittest.Edit) {
	complaints, answers := w.complaints(), w.network.answers()
	if e.Operation == replaceMachine && !slices.Contains(answers, "spare example.org dhcp-inner A=203.0.113.99") {
		w.t.Errorf("the new machine lacks the record of another program: %q", answers)
	}
	w.checkMistakeIsExplained(e, complaints)
	w.checkReadyRecordsAreAnswered(answers)
}

// checkMistakeIsExplained checks that a status names the field of a misspelled reference, or of an edited DNSSEC policy.
func (w *editFixture) checkMistakeIsExplained(e edittest.Edit, complaints string) {
	isReference := fieldMatches(e, `labels|matchLabels|Expressions...(key|values)|(record|allowed)Namespaces|spec\.zone\.`)
	if e.Operation == edittest.Misspell && isReference {
		suggestion := regexp.MustCompile(`spec\..*did you mean \S*` + fmt.Sprint(e.Old))
		if !suggestion.MatchString(complaints) {
			w.t.Errorf("no status names the field and suggests %v: %q", e.Old, complaints)
		}
	}
	if e.Field == "spec.dnssecPolicy" && !strings.Contains(complaints, "dnssecPolicy") {
		w.t.Errorf("no status names dnssecPolicy: %q", complaints)
	}
}

func (w *editFixture) checkReadyRecordsAreAnswered(answers []string) {
	var records v1alpha1.DNSRecordList
	if err := w.api.List(w.t.Context(), &records); err != nil {
		w.t.Fatal(err)
	}
	for _, r := range records.Items {
		record := " " + r.Spec.Name + " " + r.Spec.Type + "="
		if reason(r.Status.Conditions, v1alpha1.Ready) == "True Answered" && !strings.Contains(strings.Join(answers, "\n"), record) {
			w.t.Errorf("DNSRecord %s is Ready, and no server answers it", r.Name)
		}
	}
}

func fieldMatches(e edittest.Edit, pattern string) bool {
	return regexp.MustCompile(pattern).MatchString(e.Field)
}

// requestsRemoval reports whether an edit cannot be distinguished from an intended change. Only its revert must restore the answers.
// Such an edit deletes an object without Retain, or changes the content of a record. Or it removes a label, selector, namespace or zone, or
// replaces it with one that exists.
func requestsRemoval(e edittest.Edit) bool {
	switch {
	case e.MeansTheSame():
		return false
	case e.Operation == edittest.Recreate:
		policy, _, _ := unstructured.NestedString(e.Object.Fields, "spec", "deletionPolicy")
		return policy != "Retain"
	case fieldMatches(e, `^spec\.(name$|type|values|nameServers)`): // the content of records
		return true
	}
	selectsOthers := e.Operation == edittest.Remove || e.Operation == edittest.FromSibling
	return selectsOthers && fieldMatches(e, `^metadata|serverSelector|recordsFrom|(record|allowed)Namespaces|^spec\.zone\b`)
}
