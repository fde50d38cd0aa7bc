package rollout

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/spokedns/spokedns/corednsconfig/corefile"
	"github.com/spokedns/spokedns/corednsconfig/dialect"
)

// phase is the state of the last write.
type phase string

const (
	idle    phase = ""        // there are no forwarding rules
	trying  phase = "Trying"  // the change is being written, or not verified yet
	settled phase = "Settled" // verified
)

// state is stored in a Secret in the cluster, before each change: the previous configuration, our own, and conflicts with
// other programs.
type state struct {
	Phase phase `json:"phase"`
	// Platform is the management cluster that wrote the configuration.
	Platform string `json:"platform,omitempty"`
	// Attempt is the Wish.Attempt of the last write. Users change it to retry a rejected configuration.
	Attempt string `json:"attempt,omitempty"`
	// Wish is the last written configuration, and Good the last verified one; nil: none.
	Wish []corefile.Forward `json:"wish,omitempty"`
	Good []corefile.Forward `json:"good,omitempty"`
	// Written is when Wish was written.
	Written time.Time `json:"written,omitzero"`
	// Tested: a CoreDNS had loaded the candidate before it was written.
	Tested bool `json:"tested,omitempty"`
	// Rejections are the numbers of rejected reloads before the change, by process.
	Rejections map[string]float64 `json:"rejections,omitempty"`

	Reverts  []revert      `json:"reverts,omitempty"`
	GivenWay *rejectedWish `json:"givenWay,omitempty"` // what is no longer written after too many reverts
	Rejected *rejectedWish `json:"rejected,omitempty"` // what was rolled back
	Entries  []entry       `json:"entries,omitempty"`
	Loaded   time.Time     `json:"loaded,omitzero"` // when all replicas had loaded Wish
	trialFindings

	// Secret is the last known version of the Secret. Without a ResourceVersion, it does not exist.
	Secret corev1.Secret `json:"-"`
}

// entry is a text that we have written.
type entry struct {
	Object string      `json:"object"` // "ConfigMap kube-system/coredns"
	Key    string      `json:"key"`
	How    dialect.How `json:"how"`
	// Original is the text before the first change, Before that before the last one, and After the last one that we wrote;
	// nil: it did not exist. Each has its own key in the Secret, because it may be binary, and so that users can read it.
	Original, Before, After []byte `json:"-"`
}

// texts returns the texts of entry number i by their keys in the Secret.
func (e *entry) texts(i int) map[string]*[]byte {
	n := "." + strconv.Itoa(i)
	return map[string]*[]byte{"original" + n: &e.Original, "before" + n: &e.Before, "after" + n: &e.After}
}

func (e entry) isFor(edit dialect.Edit) bool {
	return e.Object == edit.Ref.String() && e.Key == edit.Key
}

// configMap returns the ConfigMap with the text, or false if the object is of another type.
func (e entry) configMap() (client.ObjectKey, bool) {
	full, ok := strings.CutPrefix(e.Object, "ConfigMap ")
	namespace, name, _ := strings.Cut(full, "/")
	return client.ObjectKey{Namespace: namespace, Name: name}, ok
}

// rejectedWish is a configuration that is not tried again until its forwarding rules or Wish.Attempt change.
type rejectedWish struct {
	Wish    []corefile.Forward `json:"wish,omitempty"`
	Attempt string             `json:"attempt,omitempty"`
	Why     string             `json:"why"`
	At      time.Time          `json:"at"`
}

func (r *rejectedWish) appliesTo(w Wish) bool {
	return r != nil && r.Attempt == w.Attempt && sameForwards(r.Wish, w.Forwards)
}

// revert is one occasion on which another program has undone our change.
type revert struct {
	At time.Time `json:"at"`
	By string    `json:"by"`
}

// A configuration that is reverted maxReverts times within revertWindow is no longer written.
const (
	maxReverts   = 3
	revertWindow = 10 * time.Minute
)

// addRevert adds a revert, removes old ones, and reports whether there are too many.
func (s *state) addRevert(now time.Time, by string) bool {
	s.Reverts = slices.DeleteFunc(s.Reverts, func(r revert) bool { return now.Sub(r.At) > revertWindow })
	s.Reverts = append(s.Reverts, revert{At: now, By: by})
	return len(s.Reverts) >= maxReverts
}

// revertedBy returns the programs that reverted our changes, the latest first.
func (s *state) revertedBy() []string {
	var names []string
	for _, r := range slices.Backward(s.Reverts) {
		if !slices.Contains(names, r.By) {
			names = append(names, r.By)
		}
	}
	return names
}

// begin records the change that is about to be written.
func (s *state) begin(now time.Time, w Wish, edits []dialect.Edit, tested bool, rejections map[string]float64) {
	repeatsInterruptedWrite := s.Phase == trying && sameForwards(s.Wish, w.Forwards)
	for _, edit := range edits {
		e := s.findOrAddEntry(edit)
		// A rollback restores e.Before, so that must not become our own text from the interrupted write.
		replacesOwnText := repeatsInterruptedWrite && dialect.SameText(e.After, edit.Before)
		if !replacesOwnText {
			e.Before = edit.Before
		}
		e.How = edit.How
		e.After = edit.After
	}

	s.Phase = trying
	s.Attempt = w.Attempt
	s.Wish = w.Forwards
	s.Written = now
	s.Tested = tested
	s.Loaded = time.Time{}
	s.GivenWay = nil
	s.Rejected = nil
	s.Rejections = rejections
}

func (s *state) findOrAddEntry(edit dialect.Edit) *entry {
	if i := slices.IndexFunc(s.Entries, func(e entry) bool { return e.isFor(edit) }); i >= 0 {
		return &s.Entries[i]
	}
	s.Entries = append(s.Entries, entry{Object: edit.Ref.String(), Key: edit.Key, Original: edit.Before, Before: edit.Before})
	return &s.Entries[len(s.Entries)-1]
}

func (s *state) markVerified(now time.Time) {
	s.Phase = settled
	s.Good = s.Wish
	s.Loaded = now
}

func (s *state) markRolledBack(now time.Time, why string) {
	s.Rejected = &rejectedWish{Wish: s.Wish, Attempt: s.Attempt, Why: why, At: now}
	s.Wish = s.Good
	s.Tested = len(s.Good) > 0 // the replicas have run the good rules before
	s.Phase = settled
	if len(s.Good) == 0 {
		s.Phase = idle
	}
	for i := range s.Entries {
		s.Entries[i].After = s.Entries[i].Before
	}
}

// managedElsewhere returns a message if another management cluster has configured the cluster, or "".
func (s *state) managedElsewhere(platform string) string {
	if platform == "" || s.Phase == idle || s.Platform == "" || s.Platform == platform {
		return ""
	}
	return "the forwarding rules there are managed by corednsconfig in another cluster, whose namespace kube-system has the UID " + s.Platform
}

// hasUnverifiedWrite reports whether the cluster still has the text of a write that was never verified. edits are those of the current
// plan, so their Before is what the cluster has now.
func (s *state) hasUnverifiedWrite(edits []dialect.Edit) bool {
	if s.Phase != trying {
		return false
	}
	for _, e := range s.Entries {
		if dialect.SameText(e.Before, e.After) {
			continue // the write did not change this text
		}
		i := slices.IndexFunc(edits, e.isFor)
		needsNoEdit := i < 0 // the cluster already has the desired text
		stillHasOurText := needsNoEdit || dialect.SameText(edits[i].Before, e.After)
		if stillHasOurText {
			return true
		}
	}
	return false
}

// reverted reports whether our text was changed or removed, according to the current plan.
func (s *state) reverted(edits []dialect.Edit) bool {
	return slices.ContainsFunc(s.Entries, func(e entry) bool {
		i := slices.IndexFunc(edits, e.isFor)
		return i >= 0 && !dialect.SameText(e.After, edits[i].Before)
	})
}

const managedBy = "app.kubernetes.io/managed-by"

// readState reads the Secret in the namespace of the cluster's DNS. If there is none, the state is empty.
func readState(ctx context.Context, a *access, namespace string) (*state, error) {
	var secret corev1.Secret
	err := a.Get(ctx, client.ObjectKey{Namespace: namespace, Name: SecretName}, &secret)
	if apierrors.IsNotFound(err) {
		labels := map[string]string{managedBy: dialect.FieldOwner}
		secret = corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: SecretName, Labels: labels}}
		return &state{Secret: secret}, nil
	}
	if err != nil {
		return nil, secretError(a, namespace, err)
	}
	s, err := decodeState(secret.Data)
	if err != nil {
		return nil, secretError(a, namespace, err)
	}
	s.Secret = secret
	return s, nil
}

// save writes the Secret if it has not changed since it was read.
func (s *state) save(ctx context.Context, a *access) error {
	data, err := s.encode()
	if err != nil {
		return err
	}
	s.Secret.Data = data
	if s.Secret.ResourceVersion == "" {
		err = a.Create(ctx, &s.Secret)
	} else {
		err = a.Update(ctx, &s.Secret)
	}
	if err != nil {
		return secretError(a, s.Secret.Namespace, err)
	}
	return nil
}

func (s *state) delete(ctx context.Context, a *access) error {
	if s.Secret.ResourceVersion == "" {
		return nil
	}
	err := a.Delete(ctx, &s.Secret)
	if apierrors.IsForbidden(err) {
		// With restricted permissions, a user creates the Secret, and we may only update it. Empty it instead.
		*s = state{Secret: s.Secret}
		return s.save(ctx, a)
	}
	if client.IgnoreNotFound(err) != nil {
		return secretError(a, s.Secret.Namespace, err)
	}
	return nil
}

func secretError(a *access, namespace string, err error) error {
	return fmt.Errorf("cluster %s: Secret %s/%s: %w", a.name, namespace, SecretName, err)
}

const stateKey = "state.json"

func (s *state) encode() (map[string][]byte, error) {
	text, err := json.MarshalIndent(s, "", "  ")
	if err != nil {
		return nil, err
	}
	data := map[string][]byte{stateKey: append(text, '\n')}
	for i := range s.Entries {
		for key, text := range s.Entries[i].texts(i) {
			if *text != nil {
				data[key] = *text
			}
		}
	}
	return data, nil
}

// decodeState decodes the Secret's data. Without data, the state is empty.
func decodeState(data map[string][]byte) (*state, error) {
	s := &state{}
	if len(data) == 0 {
		return s, nil
	}
	if err := json.Unmarshal(data[stateKey], s); err != nil {
		return nil, fmt.Errorf("key %s: %w", stateKey, err)
	}
	for i := range s.Entries {
		for key, text := range s.Entries[i].texts(i) {
			if b, ok := data[key]; ok {
				*text = append([]byte{}, b...) // not nil, which is a missing text
			}
		}
	}
	return s, nil
}

// sameForwards reports whether two configurations are equal, independent of the order.
func sameForwards(a, b []corefile.Forward) bool { return slices.Equal(normalized(a), normalized(b)) }

func normalized(forwards []corefile.Forward) []string {
	var all []string
	for _, f := range forwards {
		text := strings.Join(zonesOf([]corefile.Forward{f}), " ")
		for _, u := range f.Upstreams {
			text += " " + netip.AddrPortFrom(u.Addr(), cmp.Or(u.Port(), 53)).String()
		}
		if f.Log {
			text += " log"
		}
		all = append(all, text)
	}
	slices.Sort(all)
	return all
}
