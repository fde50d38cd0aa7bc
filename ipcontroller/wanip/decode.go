package wanip

import (
	"encoding/json"
	"fmt"
	"net/netip"
	"strconv"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
)

// maxSequence prevents an overflow if someone has written a very large sequence into the ConfigMap.
const maxSequence = 1 << 53

// Decode reads a ConfigMap that Encode has created. It ignores keys that Encode does not write.
//
// It returns an error if the ConfigMap as a whole is invalid: it has another schema, or was edited manually and does not match its
// checksum. Then State.IPv4 and State.IPv6 both contain the error as their Problem. If only one family is invalid, only that family has a
// Problem. An address is never returned if it is not Public, or if any key of its family is invalid.
func Decode(cm *corev1.ConfigMap) (State, error) {
	s, err := decode(cm)
	if err != nil {
		broken := Finding{Problem: err.Error()}
		return State{IPv4: broken, IPv6: broken}, fmt.Errorf("wanip: decode: %w", err)
	}
	return s, nil
}

func decode(cm *corev1.ConfigMap) (s State, err error) {
	if cm == nil {
		return s, fmt.Errorf("there is no ConfigMap")
	}
	if err := checkIntegrity(cm); err != nil {
		return s, err
	}

	s.Holder = cm.Annotations[annotationHolder]
	s.Node = cm.Annotations[annotationNode]
	s.Warnings = cm.Annotations[annotationWarnings]
	s.BehindCGNAT = cm.Annotations[annotationCGNAT] == "true"
	if s.Epoch, err = parseCount(cm.Annotations, annotationEpoch); err != nil {
		return s, err
	}

	if s.Sequence, err = parseCount(cm.Data, keySequence); err != nil {
		return s, err
	}
	if s.Sequence < 1 {
		return s, fmt.Errorf("%s: %d: must be 1 or more", keySequence, s.Sequence)
	}

	if s.WrittenAt, err = parseTime(cm.Data, keyTimestamp); err != nil {
		return s, err
	}
	if s.WrittenAt.IsZero() {
		return s, fmt.Errorf("%s is missing", keyTimestamp)
	}

	if err := parseJSON(cm.Data, keyHistory, &s.History); err != nil {
		return s, err
	}
	if err := validateHistory(s.History); err != nil {
		return s, fmt.Errorf("%s: %w", keyHistory, err)
	}

	for _, f := range Families() {
		found, err := decodeFinding(cm.Data, f)
		if err != nil {
			found = Finding{Problem: err.Error()}
		}
		s.set(f, found)
	}
	return s, nil
}

// checkIntegrity returns an error unless a ConfigMap has the known schema and matches its checksum.
func checkIntegrity(cm *corev1.ConfigMap) error {
	sum, hasSum := cm.Annotations[annotationSum]
	switch {
	case cm.Annotations[annotationSchema] == "":
		return fmt.Errorf("annotation %s is missing: this is not what the ipcontroller writes", annotationSchema)
	case cm.Annotations[annotationSchema] != Schema:
		return fmt.Errorf("annotation %s: %q: must be %q", annotationSchema, cm.Annotations[annotationSchema], Schema)
	case !hasSum:
		return fmt.Errorf("annotation %s is missing: this is not what the ipcontroller writes", annotationSum)
	case sum != checksum(cm):
		return fmt.Errorf("edited by hand: it does not match its checksum in annotation %s", annotationSum)
	}
	return nil
}

func decodeFinding(data map[string]string, family Family) (f Finding, err error) {
	name := family.String()
	f.Status = Status(data[name+suffixStatus])
	if v, ok := data[name]; ok {
		if f.Addr, err = netip.ParseAddr(v); err != nil {
			return f, fmt.Errorf("%s: %q: must be an address", name, v)
		}
	}
	for suffix, into := range f.times() {
		if *into, err = parseTime(data, name+suffix); err != nil {
			return f, err
		}
	}
	var last round
	if err := parseJSON(data, name+suffixSources, &last); err != nil {
		return f, err
	}
	f.Votes, f.Down = last.Votes, last.Down

	if family == IPv6 {
		f.Mode = Mode(data[keyMode])
		if v, ok := data[keyPrefix]; ok {
			if f.Prefix, err = netip.ParsePrefix(v); err != nil {
				return f, fmt.Errorf("%s: %q: must be a prefix", keyPrefix, v)
			}
		}
	} else if data[keyCurrentIP] != data[name] || data[keyDetectedAt] != data[name+suffixDetected] {
		return f, fmt.Errorf("%s and %s contradict %s and %s", keyCurrentIP, keyDetectedAt, name, name+suffixDetected)
	}
	return f, f.validate(family)
}

// validateHistory returns an error if a history is too long, not in order, or has invalid addresses.
func validateHistory(history []Change) error {
	if len(history) > HistoryLength {
		return fmt.Errorf("%d changes: must be at most %d", len(history), HistoryLength)
	}
	for i, c := range history {
		isOutOfOrder := i > 0 && c.Sequence < history[i-1].Sequence
		if !c.Addr.IsValid() || c.Family != FamilyOf(c.Addr) || isOutOfOrder {
			return fmt.Errorf("change %d: must have rising sequences and addresses of their families", i)
		}
	}
	return nil
}

// parseCount reads a non-negative integer.
func parseCount(from map[string]string, key string) (int64, error) {
	n, err := strconv.ParseInt(from[key], 10, 64)
	if err != nil || n < 0 || n > maxSequence {
		return 0, fmt.Errorf("%s: %q: must be a whole number", key, from[key])
	}
	return n, nil
}

// parseTime reads a time, or returns the zero time if the key is missing.
func parseTime(from map[string]string, key string) (time.Time, error) {
	v, ok := from[key]
	if !ok {
		return time.Time{}, nil
	}
	t, err := time.Parse(time.RFC3339Nano, v)
	if err != nil || !strings.HasSuffix(v, "Z") || t.IsZero() {
		return time.Time{}, fmt.Errorf("%s: %q: must be a time in UTC, as 2006-01-02T15:04:05Z", key, v)
	}
	return t, nil
}

// parseJSON decodes a JSON value if the key exists.
func parseJSON(from map[string]string, key string, into any) error {
	v, ok := from[key]
	if !ok {
		return nil
	}
	if err := json.Unmarshal([]byte(v), into); err != nil {
		return fmt.Errorf("%s: %w", key, err)
	}
	return nil
}

// DecodePlain reads a ConfigMap of another program, such as ESDDNS, which has only the IPv4 address and the time of its detection, without
// a checksum. It reads a ConfigMap of the ipcontroller as Decode does, so that the ipcontroller can replace the other program.
func DecodePlain(cm *corev1.ConfigMap) (State, error) {
	if cm == nil || cm.Annotations[annotationSchema] != "" {
		return Decode(cm)
	}
	found, err := decodePlain(cm.Data)
	if err != nil {
		err = fmt.Errorf("wanip: decode: %w", err)
		found = Finding{Problem: err.Error()}
	}
	return State{IPv4: found, WrittenAt: found.DetectedAt}, err
}

func decodePlain(data map[string]string) (Finding, error) {
	addr, err := netip.ParseAddr(data[keyCurrentIP])
	if err != nil {
		return Finding{}, fmt.Errorf("%s: %q: must be an address", keyCurrentIP, data[keyCurrentIP])
	}
	detectedAt := data[keyDetectedAt]
	at, err := time.Parse(time.RFC3339, detectedAt)
	if err != nil {
		at, err = time.Parse("2006-01-02T15:04:05", detectedAt) // Python omits the time zone
	}
	if err != nil {
		return Finding{}, fmt.Errorf("%s: %q: must be a time, as 2006-01-02T15:04:05; without a zone it is UTC", keyDetectedAt, detectedAt)
	}
	at = at.UTC()
	f := Finding{Status: Verified, Addr: addr, DetectedAt: at, VerifiedAt: at, ChangedAt: at}
	return f, f.validate(IPv4)
}
