package wanip

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/wait"

	"github.com/spokedns/spokedns/internal/sleep"
)

const (
	maxConflicts   = 5                     // maximum number of retries after write conflicts
	conflictPause  = 50 * time.Millisecond // initial backoff after a conflict; doubles each time, with jitter
	requestTimeout = 5 * time.Second       // timeout of one request; a leader must renew its Lease within 10 s
	repairPause    = 5 * time.Second       // minimum time between repairs, if another program keeps changing the ConfigMap
)

// ConfigMaps is the part of client-go's CoreV1().ConfigMaps(namespace) that a Writer uses.
type ConfigMaps interface {
	Get(ctx context.Context, name string, opts metav1.GetOptions) (*corev1.ConfigMap, error)
	Create(ctx context.Context, cm *corev1.ConfigMap, opts metav1.CreateOptions) (*corev1.ConfigMap, error)
	Update(ctx context.Context, cm *corev1.ConfigMap, opts metav1.UpdateOptions) (*corev1.ConfigMap, error)
}

// WriterConfig configures a Writer. ConfigMaps, Holder, Families and Logger are required.
type WriterConfig struct {
	ConfigMaps ConfigMaps
	Name       string // name of the ConfigMap; the default is DefaultName
	Leader            // the replica that writes, with the epoch of its term
	Families   []Family
	Logger     *slog.Logger
}

// Writer writes the ConfigMap for the elected leader, for one term. Claim must be called first. After another leader has written, all
// calls return a FencedError. A Writer never deletes the ConfigMap, and never removes an address without a new one. It is safe for
// concurrent use.
type Writer struct {
	config WriterConfig

	mu           sync.Mutex
	claimed      bool
	fenced       error              // a *FencedError once another leader has written
	findings     map[Family]Finding // latest detected state of each managed address family
	cgnat        bool
	warnings     string
	known        State     // last State read or written; an invalid family keeps its last valid Finding
	previous     *State    // State of the previous leader; nil if it has not been read yet
	returnedUpTo int64     // sequence up to which changes have been returned
	repairedAt   time.Time // when an invalid ConfigMap was last replaced
}

// FencedError reports that another replica is the leader now. The caller must stop writing.
type FencedError struct {
	Own    Leader
	Stored Leader
}

func (e *FencedError) Error() string {
	return fmt.Sprintf("wanip: deposed: %s on %s has written with epoch %d, and this is %s with epoch %d",
		e.Stored.Holder, e.Stored.Node, e.Stored.Epoch, e.Own.Holder, e.Own.Epoch)
}

// Term returns the epoch of the new leader. The next leader needs a higher epoch.
func (e *FencedError) Term() int64 { return e.Stored.Epoch }

// NewWriter returns a Writer for one term of a leader. Call Claim first.
func NewWriter(c WriterConfig) *Writer {
	c.Name = cmp.Or(c.Name, DefaultName)
	w := &Writer{config: c, findings: map[Family]Finding{}}
	for _, f := range c.Families {
		w.findings[f] = Finding{Status: Holding}
	}
	return w
}

// Claim writes this leader's name and epoch into the ConfigMap, and creates the ConfigMap if it is missing. It returns the State of the
// previous leader, or the zero State if that was missing or invalid. A ConfigMap that was edited manually is replaced, even if its epoch is
// higher.
func (w *Writer) Claim(ctx context.Context) (State, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.claimed || w.fenced != nil {
		return w.known, w.fenced
	}
	if err := w.writeIfDue(ctx); err != nil {
		return State{}, err
	}
	w.claimed = true
	return *w.previous, nil
}

// inherit takes the State that was just read as that of the previous leader, and starts with its Findings.
func (w *Writer) inherit() {
	// If the response to an earlier Claim was lost, this Writer has read its own write. Then it keeps the State from before that write.
	isOwnClaim := w.known.Leader == w.config.Leader
	if w.previous == nil || !isOwnClaim {
		w.previous = new(w.known)
	}
	w.returnedUpTo = w.known.Sequence
	for f := range w.findings {
		if stored := w.previous.Of(f); stored.Status != "" { // the previous leader has managed the family, too
			w.findings[f] = stored
		}
	}
	w.cgnat = w.previous.BehindCGNAT
}

// Write adds reports to the Findings, and writes the ConfigMap if that is Due. It returns the address changes that were written since the
// last call. After an error, the next call tries again, even without reports. Only a *FencedError is final. Write fails before a Claim.
func (w *Writer) Write(ctx context.Context, reports ...Report) ([]Change, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.fenced != nil {
		return nil, w.fenced
	}
	if !w.claimed {
		return nil, errors.New("wanip: write: not before a claim")
	}

	var rejected []error
	for _, r := range reports {
		old, managed := w.findings[r.Family]
		found, err := old.After(r)
		switch {
		case !managed:
			rejected = append(rejected, fmt.Errorf("wanip: report: %s is not managed", r.Family))
		case err != nil:
			rejected = append(rejected, fmt.Errorf("wanip: report: %w", err))
		default:
			w.findings[r.Family] = found
		}
	}

	if err := w.writeIfDue(ctx); err != nil {
		return nil, errors.Join(append(rejected, err)...)
	}
	return w.takeNewChanges(), errors.Join(rejected...)
}

// SetBehindCGNAT sets whether the site is behind carrier-grade NAT. The next Write writes a change at once.
func (w *Writer) SetBehindCGNAT(yes bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.cgnat = yes
}

// SetWarnings sets State.Warnings. The next Write writes a change at once.
func (w *Writer) SetWarnings(lines ...string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.warnings = strings.Join(lines, "\n")
}

// State returns the State that was last written or read.
func (w *Writer) State() State {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.known
}

// takeNewChanges returns the address changes that were not returned before, and marks them as returned.
func (w *Writer) takeNewChanges() (out []Change) {
	for _, c := range w.known.History {
		if c.Sequence > w.returnedUpTo {
			out = append(out, c)
		}
	}
	w.returnedUpTo = w.known.Sequence
	return out
}

// writeIfDue writes the ConfigMap if that is due. After a conflict with another write, it reads the ConfigMap again and repeats the
// decision.
func (w *Writer) writeIfDue(ctx context.Context) error {
	backoff := wait.Backoff{Duration: conflictPause, Factor: 2, Jitter: 1, Steps: maxConflicts}
	for conflicts := 0; ; conflicts++ {
		conflict, err := w.attempt(ctx)
		if err == nil || !conflict {
			return err
		}
		if conflicts == maxConflicts {
			return fmt.Errorf("%w (%d times in a row)", err, conflicts+1)
		}
		_ = sleep.For(ctx, backoff.Step()) // if ctx ends, the next attempt returns its error
	}
}

// attempt reads the ConfigMap, and writes it if that is due. It reports whether the write failed because of a conflict.
func (w *Writer) attempt(ctx context.Context) (conflict bool, err error) {
	cm, stored, err := w.refresh(ctx)
	if err != nil {
		return false, err
	}
	if !w.claimed {
		w.inherit()
	}

	// stored is what the ConfigMap has now, which may be invalid. The next State builds on the last valid one.
	base := w.known
	base.Sequence = max(base.Sequence, sequenceOf(cm))
	now := time.Now()
	next := Next(base, w.findings, w.cgnat, w.config.Leader, now)
	next.Warnings = w.warnings
	why := Due(stored, next)
	if why == repair && now.Sub(w.repairedAt) < repairPause {
		// It is too early for another repair. But a real change is written at once, so compare with the last valid State instead.
		why = Due(base, next)
	}
	if why == "" { // no write is due
		return false, nil
	}

	if err := encodeInto(cm, next); err != nil {
		return false, err
	}
	if conflict, err := w.createOrUpdate(ctx, cm); err != nil {
		return conflict, fmt.Errorf("wanip: write %s: %w", w.config.Name, err)
	}

	w.known = next
	if why == repair {
		w.repairedAt = now
	}
	w.config.Logger.Debug("wrote the WAN address", "configmap", w.config.Name, "why", why, "sequence", next.Sequence,
		"ipv4", next.IPv4.Addr, "ipv6", next.IPv6.Addr)
	return false, nil
}

// createOrUpdate sends the ConfigMap. conflict is true if another program has created, changed or deleted it since it was read.
func (w *Writer) createOrUpdate(ctx context.Context, cm *corev1.ConfigMap) (conflict bool, err error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	if cm.ResourceVersion == "" {
		_, err = w.config.ConfigMaps.Create(ctx, cm, metav1.CreateOptions{})
		return apierrors.IsAlreadyExists(err), err
	}
	_, err = w.config.ConfigMaps.Update(ctx, cm, metav1.UpdateOptions{})
	return apierrors.IsConflict(err) || apierrors.IsNotFound(err), err
}

// refresh reads the ConfigMap, and updates w.known from its valid parts. If a later leader has written it, refresh fences the Writer.
// If the ConfigMap is missing, refresh returns a new one without a resource version.
func (w *Writer) refresh(ctx context.Context) (*corev1.ConfigMap, State, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	cm, err := w.config.ConfigMaps.Get(ctx, w.config.Name, metav1.GetOptions{})
	switch {
	case apierrors.IsNotFound(err):
		if w.claimed {
			w.config.Logger.Warn("the ConfigMap has been deleted: creating it again", "configmap", w.config.Name)
		}
		return &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Name: w.config.Name}}, State{}, nil
	case err != nil:
		return nil, State{}, fmt.Errorf("wanip: read %s: %w", w.config.Name, err)
	}

	stored, err := Decode(cm)
	if err != nil {
		w.config.Logger.Warn("the ConfigMap is invalid or was edited manually; writing it again", "configmap", w.config.Name, "error", err)
		return cm, stored, nil // stored has the error as its Problem, which makes a repair due
	}
	if w.isDeposedBy(stored.Leader) {
		w.fenced = &FencedError{Own: w.config.Leader, Stored: stored.Leader}
		return nil, State{}, w.fenced
	}

	last := w.known
	w.known = stored
	for _, f := range Families() { // if a family is invalid, its last valid Finding is kept
		if stored.Of(f).Problem != "" {
			w.known.set(f, last.Of(f))
		}
	}
	return cm, stored, nil
}

// isDeposedBy reports whether the leader in the ConfigMap has replaced this one. The higher epoch wins. In the same epoch, the later claim
// wins, so another holder counts only after this Writer has made its own claim.
func (w *Writer) isDeposedBy(stored Leader) bool {
	own := w.config.Leader
	if stored.Epoch != own.Epoch {
		return stored.Epoch > own.Epoch
	}
	return w.claimed && stored.Holder != own.Holder
}

// sequenceOf returns the sequence of a ConfigMap even if the rest is invalid, because the next sequence must be higher. It returns 0 if the
// sequence is invalid, too.
func sequenceOf(cm *corev1.ConfigMap) int64 {
	n, err := parseCount(cm.Data, keySequence)
	if err != nil || n >= maxSequence/2 { // such a high sequence would leave too little room for later writes
		return 0
	}
	return n
}
