package webhook_test

import (
	"crypto/sha256"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/e2e/stack"
)

// heartbeatLabels returns the name of an owner's heartbeat, relative to the zone. It contains the start of the owner's hash.
func heartbeatLabels(owner string) string {
	hash := sha256.Sum256([]byte(owner))
	return fmt.Sprintf("_clusters._%x", hash[:6])
}

// recordsOfSpokes returns the records of zone spokes.org. Each owner has one name, whose first label is the owner ID:
//   - running has a current heartbeat,
//   - silent has a heartbeat from yesterday,
//   - older has no heartbeat,
//   - encrypted has no heartbeat, and its ownership record is encrypted with ownershipKey.
//
// The owner idle has only a heartbeat.
func recordsOfSpokes() string {
	var zone strings.Builder
	for _, owner := range []string{"running", "silent", "older", "encrypted"} {
		labels := endpoint.Labels{endpoint.OwnerLabelKey: owner, endpoint.ResourceLabelKey: "ingress/shop/" + owner}
		isEncrypted := owner == "encrypted"
		const withQuotes = true
		ownership := labels.Serialize(withQuotes, isEncrypted, []byte(ownershipKey))
		fmt.Fprintf(&zone, "%s A 10.0.0.1\na-%[1]s TXT %s\n", owner, ownership)
	}
	for owner, age := range map[string]time.Duration{"running": 0, "idle": 0, "silent": 25 * time.Hour} {
		fmt.Fprintf(&zone, "%s TXT \"spokedns-cluster/2 owner=%s cluster=0a1b version=1.2.3 at=%s\"\n",
			heartbeatLabels(owner), owner, time.Now().Add(-age).UTC().Format(time.RFC3339))
	}
	return zone.String()
}

const ownershipKey = "01234567890123456789012345678901"

// doctorListsTheSpokes runs doctor with a new owner ID, and with IDs that other clusters use in the zone.
func doctorListsTheSpokes(t *testing.T, api *stack.APIServer) {
	const (
		withKey              = ", txtEncryptAESKey: '" + ownershipKey + "'"
		adviceForSilentOwner = "warn owners: --from-owner=silent --delete-unrequested"
	)
	// Each expectation is "STATUS CHECK: PART OF THE TEXT".
	for settings, want := range map[string][]string{
		"txtOwnerID: new": {
			"warn owners: the webhook has no key",
			`ok owners: version "1.2.3", last seen`,
			"ok owners: writes no heartbeat",
		},
		"txtOwnerID: running" + withKey: {
			"warn owners: that of another cluster",
			"warn owners: ingress/shop/running",
			"warn owners: not encrypted yet",
			`ok owners: "encrypted" has`,
		},
		// Before its first heartbeat, as during a dry run, a cluster is not late with one.
		"txtOwnerID: encrypted" + withKey: {"warn owners: such as ingress/shop/encrypted"},
	} {
		config := doctorConfig(t, "private", "spokes.org", doctorBIND, "heartbeat: true", "externalDNS: {"+settings+"}")
		checks := wantDoctor(t, doctorCommand(t, config, "--kubeconfig="+api.Kubeconfig), append(want, adviceForSilentOwner)...)
		claimsNoNames := slices.ContainsFunc(checks, func(c doctorCheck) bool { return c.matches("ok owners: has no names") })
		if canReadAll := strings.HasSuffix(settings, withKey); claimsNoNames != canReadAll {
			t.Errorf("%s: says that an owner has no names: %t, but can read all ownership records: %t", settings, claimsNoNames, canReadAll)
		}
	}
}

// doctorFindsALateHeartbeat gives the owner older a heartbeat of this cluster, which is two hours old.
func doctorFindsALateHeartbeat(t *testing.T, api *stack.APIServer) {
	system, err := api.Clientset.CoreV1().Namespaces().Get(t.Context(), metav1.NamespaceSystem, metav1.GetOptions{})
	if err != nil {
		t.Fatal(err)
	}
	cluster := sha256.Sum256([]byte(system.UID))
	nsupdate := exec.CommandContext(t.Context(), "nsupdate", "-y", "hmac-sha256:k:"+doctorSecret)
	nsupdate.Stdin = strings.NewReader(fmt.Sprintf(
		"server %s\nzone spokes.org\nadd %s.spokes.org 60 TXT \"spokedns-cluster/2 owner=older cluster=%x version=1.2.3 at=%s\"\nsend\n",
		firstServer, heartbeatLabels("older"), cluster[:6], time.Now().Add(-2*time.Hour).UTC().Format(time.RFC3339)))
	if out, err := nsupdate.CombinedOutput(); err != nil {
		t.Fatalf("nsupdate: %v: %s", err, out)
	}

	config := doctorConfig(t, "private", "spokes.org", doctorBIND, "heartbeat: true", "externalDNS: {txtOwnerID: older}")
	wantDoctor(t, doctorCommand(t, config, "--kubeconfig="+api.Kubeconfig),
		"warn owners: no current heartbeat", "warn owners: such as ingress/shop/older", "warn names: ingress/default/new requests the name")
}

// older.spokes.org exists only in the internal view. After a takeover, this cluster would also publish it in the public view.
func takeoverShowsThatANameBecomesPublic(t *testing.T, api *stack.APIServer) {
	const ingress = `---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: new}
spec:
  rules: [{host: older.spokes.org}]`
	if err := api.ApplyYAML(t.Context(), ingress); err != nil {
		t.Fatal(err)
	}
	config := stack.TempFile(t, "config.yaml", fmt.Appendf(nil, `
names: {exclusive: true}
externalDNS: {txtOwnerID: new}
targets: {hub: {static: [203.0.113.10]}}
views:
  - name: public
    addresses: public
    backend: {memory: {}}
    zones: [spokes.org]
    rules: [{action: rewrite, target: hub, evenWithoutAddress: true}]
  - name: internal
    backend: {%s}
    zones: [spokes.org]
    rules: [{action: rewrite, target: hub, evenWithoutAddress: true}]
`, doctorBIND))

	out, runErr := exec.CommandContext(t.Context(), os.Getenv(doctorProgram), "takeover", "--kubeconfig="+api.Kubeconfig,
		"--from-owner=older", "--config="+config, "--", "--source=ingress").CombinedOutput()
	if !strings.Contains(string(out), "1 name becomes PUBLIC") {
		t.Errorf("the command returns %v, and does not warn:\n%s", runErr, out)
	}
}

func takeoverRefusesARunningSpoke(t *testing.T, api *stack.APIServer) {
	config := doctorConfig(t, "private", "spokes.org", doctorBIND, "externalDNS: {txtOwnerID: new}")
	for _, c := range []struct {
		owner, flag, want string
		wantRecords       int // how many remain of the address and the heartbeat
	}{
		{owner: "running", flag: "--stopped=false", want: "is still running", wantRecords: 2},
		{owner: "running", flag: "--stopped", want: "Deleted 1 name", wantRecords: 0},
		{owner: "silent", flag: "--stopped=false", want: "Deleted 1 name", wantRecords: 0},
		{owner: "encrypted", flag: "--stopped=false", want: "No names", wantRecords: 1},
		{owner: "encrypted", flag: "--external-dns-txt-encrypt-aes-key=" + ownershipKey, want: "Deleted 1 name", wantRecords: 0},
	} {
		out, runErr := exec.CommandContext(t.Context(), os.Getenv(doctorProgram), "takeover", "--kubeconfig="+api.Kubeconfig,
			"--from-owner="+c.owner, "--delete-unrequested", "--yes", c.flag, config).CombinedOutput()
		var remaining []string
		for typ, labels := range map[string]string{"A": c.owner, "TXT": heartbeatLabels(c.owner)} {
			values, err := stack.Query(t.Context(), firstServer+":53", labels+".spokes.org", typ)
			if err != nil {
				t.Fatal(err)
			}
			remaining = append(remaining, values...)
		}
		if len(remaining) != c.wantRecords || !strings.Contains(string(out), c.want) {
			t.Errorf("%+v: the command returns %v, and leaves %q:\n%s", c, runErr, remaining, out)
		}
	}
}
