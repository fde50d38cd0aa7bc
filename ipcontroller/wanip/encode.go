package wanip

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"strconv"
	"time"

	corev1 "k8s.io/api/core/v1"
)

// Schema is the version of the ConfigMap's format. Readers reject other versions.
const Schema = "1"

// Annotations of the ConfigMap.
const (
	annotationSchema = "wan.spokedns.io/schema"
	annotationHolder = "wan.spokedns.io/holder"
	annotationNode   = "wan.spokedns.io/node"
	annotationEpoch  = "wan.spokedns.io/epoch"
	annotationCGNAT  = "wan.spokedns.io/behind-cgnat" // "true", or absent
	annotationSum    = "wan.spokedns.io/sha256"       // covers all other annotations and all keys below
	// annotationWarnings is the exception, because readers of the same schema that do not know it must get the same checksum.
	annotationWarnings = "wan.spokedns.io/warnings"
)

// Keys of the ConfigMap. The key of an address is "ipv4" or "ipv6". The family's other keys add a suffix, as in "ipv4_status".
const (
	// These three keys have the same names and values as in ESDDNS, a dynamic DNS program that the ipcontroller can replace.
	keyCurrentIP  = "current_ip"  // the IPv4 address
	keyTimestamp  = "timestamp"   // when the ConfigMap was written
	keyDetectedAt = "detected_at" // when the IPv4 address was detected

	keySequence = "sequence"
	keyHistory  = "history"
	keyPrefix   = "ipv6_prefix"
	keyMode     = "ipv6_mode"

	suffixDetected = "_detected_at"
	suffixVerified = "_verified_at"
	suffixChanged  = "_changed_at"
	suffixStatus   = "_status"
	suffixSources  = "_sources"
)

// keys returns all keys that the ipcontroller writes. Other keys of the ConfigMap are neither read nor removed.
func keys() []string {
	out := []string{keyCurrentIP, keyTimestamp, keyDetectedAt, keySequence, keyHistory, keyPrefix, keyMode}
	for _, f := range Families() {
		out = append(out, f.String())
		for _, suffix := range []string{suffixDetected, suffixVerified, suffixChanged, suffixStatus, suffixSources} {
			out = append(out, f.String()+suffix)
		}
	}
	return out
}

// annotations returns the annotations that the checksum covers.
func annotations() []string {
	return []string{annotationSchema, annotationHolder, annotationNode, annotationEpoch, annotationCGNAT}
}

// Encode returns a ConfigMap with the data and annotations of a State, or an error if the State is invalid.
func Encode(s State) (*corev1.ConfigMap, error) {
	cm := &corev1.ConfigMap{}
	if err := encodeInto(cm, s); err != nil {
		return nil, err
	}
	return cm, nil
}

// encodeInto replaces the ipcontroller's keys and annotations in a ConfigMap, and keeps all others.
func encodeInto(cm *corev1.ConfigMap, s State) error {
	if err := s.Validate(); err != nil {
		return fmt.Errorf("wanip: encode: %w", err)
	}

	data := map[string]string{
		keyTimestamp:  formatTime(s.WrittenAt),
		keySequence:   strconv.FormatInt(s.Sequence, 10),
		keyCurrentIP:  formatValid(s.IPv4.Addr),
		keyDetectedAt: formatTime(s.IPv4.DetectedAt),
		keyMode:       string(s.IPv6.Mode),
		keyPrefix:     formatValid(s.IPv6.Prefix),
	}
	var err error
	if data[keyHistory], err = encodeJSON(s.History); err != nil {
		return err
	}

	for _, f := range Families() {
		name := f.String()
		found := s.Of(f)
		data[name] = formatValid(found.Addr)
		data[name+suffixStatus] = string(found.Status)
		for suffix, at := range found.times() {
			data[name+suffix] = formatTime(*at)
		}
		if found.Votes.empty() && found.Down == "" {
			continue
		}
		if data[name+suffixSources], err = encodeJSON(round{Down: found.Down, Votes: found.Votes}); err != nil {
			return err
		}
	}

	annotationValues := map[string]string{
		annotationSchema: Schema, annotationHolder: s.Holder, annotationNode: s.Node,
		annotationEpoch: strconv.FormatInt(s.Epoch, 10), annotationWarnings: s.Warnings,
	}
	if s.BehindCGNAT {
		annotationValues[annotationCGNAT] = "true"
	}

	cm.Data = overwrite(cm.Data, data, keys())
	cm.Annotations = overwrite(cm.Annotations, annotationValues, append(annotations(), annotationWarnings))
	cm.Annotations[annotationSum] = checksum(cm)
	return nil
}

// overwrite returns a copy of old in which the named keys have the new values. Keys whose new value is empty are removed.
func overwrite(old, values map[string]string, names []string) map[string]string {
	out := map[string]string{}
	maps.Copy(out, old)
	for _, k := range names {
		delete(out, k)
		if v := values[k]; v != "" {
			out[k] = v
		}
	}
	return out
}

// checksum returns a hash of all keys and annotations that the ipcontroller writes. So a removed key is detected, too.
func checksum(cm *corev1.ConfigMap) string {
	covered := map[string]string{}
	for _, k := range keys() {
		if v, ok := cm.Data[k]; ok {
			covered[k] = v
		}
	}
	for _, k := range annotations() {
		if v, ok := cm.Annotations[k]; ok {
			covered[k] = v
		}
	}
	sorted, _ := json.Marshal(covered) // cannot fail for strings
	sum := sha256.Sum256(sorted)
	return hex.EncodeToString(sum[:])
}

// Validate returns an error if a State must not be written.
func (s State) Validate() error {
	var errs []error
	reject := func(format string, args ...any) { errs = append(errs, fmt.Errorf(format, args...)) }
	if s.WrittenAt.IsZero() {
		reject("the time of writing is missing")
	}
	if s.Sequence < 1 || s.Sequence > maxSequence {
		reject("sequence %d: must be 1 or more", s.Sequence)
	}
	if s.Epoch < 0 || s.Epoch > maxSequence {
		reject("epoch %d: must be 0 or more", s.Epoch)
	}
	if len(s.History) > HistoryLength {
		reject("%d changes in the history: must be at most %d", len(s.History), HistoryLength)
	}
	if s.IPv4.Prefix.IsValid() || s.IPv4.Mode != "" {
		reject("ipv4: a prefix and a mode are for IPv6")
	}
	for _, f := range Families() {
		if err := s.Of(f).validate(f); err != nil {
			reject("%w", err)
		}
	}
	return errors.Join(errs...)
}

// validate returns an error if the state of an address family is inconsistent. Encode and Decode both call it.
func (f Finding) validate(family Family) error {
	switch f.Status {
	case Verified, Static, Holding, Ambiguous: // valid
	case "":
		hasContent := f.Addr.IsValid() || f.hasTimes() || !f.Votes.empty() || f.Prefix.IsValid() || f.Mode != "" || f.Down != ""
		if hasContent {
			return fmt.Errorf("%s_status is missing", family)
		}
		return nil
	default:
		return fmt.Errorf("%s_status: %q: must be %s, %s, %s or %s", family, f.Status, Verified, Holding, Ambiguous, Static)
	}

	if f.Problem != "" {
		return fmt.Errorf("%s: %s", family, f.Problem)
	}
	if !f.Addr.IsValid() {
		if f.Status == Verified || f.Status == Static || f.hasTimes() {
			return fmt.Errorf("%s is missing", family)
		}
		return f.validatePrefix()
	}

	if FamilyOf(f.Addr) != family {
		return fmt.Errorf("%s: %s is no %s address", family, f.Addr, family.displayName())
	}
	if err := Public(f.Addr); err != nil {
		return fmt.Errorf("%s: %w", family, err)
	}
	for suffix, at := range f.times() {
		if at.IsZero() {
			return fmt.Errorf("%s%s is missing", family, suffix)
		}
	}
	return f.validatePrefix()
}

func (v Votes) empty() bool { return v.Agree == 0 && v.Asked == 0 && len(v.Sources) == 0 }

func (f Finding) hasTimes() bool {
	return !f.DetectedAt.IsZero() || !f.VerifiedAt.IsZero() || !f.ChangedAt.IsZero()
}

// times returns the times of a Finding by the suffix of their keys.
func (f *Finding) times() map[string]*time.Time {
	return map[string]*time.Time{suffixDetected: &f.DetectedAt, suffixVerified: &f.VerifiedAt, suffixChanged: &f.ChangedAt}
}

func (f Finding) validatePrefix() error {
	switch p := f.Prefix; {
	case !p.IsValid():
		return nil
	case !p.Addr().Is6(), p != p.Masked():
		return fmt.Errorf("%s: %q: must be an IPv6 prefix without host bits", keyPrefix, p)
	case Public(p.Addr()) != nil:
		return fmt.Errorf("%s: %w", keyPrefix, Public(p.Addr()))
	case f.Addr.IsValid() && !p.Contains(f.Addr):
		return fmt.Errorf("%s: %s does not contain %s", keyPrefix, p, f.Addr)
	}
	return nil
}

// encodeJSON returns "" instead of null.
func encodeJSON(v any) (string, error) {
	out, err := json.Marshal(v)
	if err != nil {
		return "", fmt.Errorf("wanip: encode: %w", err)
	}
	if string(out) == "null" {
		return "", nil
	}
	return string(out), nil
}

// formatTime returns a time in UTC as in RFC 3339, or "" for the zero time.
func formatTime(t time.Time) string {
	if t.IsZero() {
		return ""
	}
	return t.UTC().Format(time.RFC3339Nano)
}

// formatValid returns an address or a prefix as text, or "" if it is not set.
func formatValid[T interface {
	IsValid() bool
	String() string
}](a T) string {
	if !a.IsValid() {
		return ""
	}
	return a.String()
}
