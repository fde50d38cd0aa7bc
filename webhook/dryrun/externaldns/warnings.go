package externaldns

import (
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/sirupsen/logrus" //nolint:depguard // the log of external-dns
	"sigs.k8s.io/external-dns/endpoint"
)

// warnings collects the warnings and errors that external-dns logs. A repeated message is only kept once.
type warnings struct {
	mu  sync.Mutex
	all []string

	invalid map[string]string // why a record was skipped in the last synchronization, by host name
}

// collectWarnings starts to collect external-dns's warnings. The logrus logger is global, so the collector of an earlier external-dns in
// this process receives no more warnings.
func collectWarnings() *warnings {
	w := &warnings{invalid: map[string]string{}}
	logrus.SetOutput(io.Discard)
	logrus.StandardLogger().ReplaceHooks(logrus.LevelHooks{})
	logrus.AddHook(w)
	return w
}

// Levels implements logrus.Hook.
func (*warnings) Levels() []logrus.Level {
	return []logrus.Level{logrus.WarnLevel, logrus.ErrorLevel, logrus.FatalLevel, logrus.PanicLevel}
}

// severalCNAMEs begins a warning that external-dns logs before the views separate the objects of a name, so it also appears for correct
// split names. If the CNAMEs remain in one view, the webhook reports that conflict itself.
const severalCNAMEs = "Only one CNAME per name"

// Fire implements logrus.Hook.
func (w *warnings) Fire(e *logrus.Entry) error {
	text := strings.TrimSpace(e.Message)
	if found := skippedEndpoint.FindStringSubmatch(text); found != nil {
		host, recordType, values := found[1], found[2], found[3]
		w.addInvalid(host, describeInvalid(recordType, values))
	} else if !strings.HasPrefix(text, severalCNAMEs) {
		w.add(text)
	}
	return nil
}

func (w *warnings) add(text string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if !slices.Contains(w.all, text) {
		w.all = append(w.all, text)
	}
}

func (w *warnings) addInvalid(host, why string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.invalid[strings.ToLower(strings.TrimSuffix(host, "."))] = why
}

// skippedEndpoint matches the warning about an invalid record: its name, type and values.
var skippedEndpoint = regexp.MustCompile(`^Skipping endpoint \[.*?:([^:]*)\] due to invalid configuration \[(\w*):(.*)\]$`)

func describeInvalid(recordType, values string) string {
	text := fmt.Sprintf("external-dns skips the %s record, because %q is not valid for this type", recordType, values)
	families := map[string]string{endpoint.RecordTypeA: "IPv4", endpoint.RecordTypeAAAA: "IPv6"}
	if family := families[recordType]; family != "" {
		text += ": must be " + family + " addresses (for a host name, use a CNAME record)"
	}
	return text
}

func (w *warnings) forgetInvalid() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.invalid = map[string]string{}
}

// InvalidRecords returns why the last synchronization skipped records, by host name. The caller must not modify the map.
func (e *ExternalDNS) InvalidRecords() map[string]string {
	e.warnings.mu.Lock()
	defer e.warnings.mu.Unlock()
	return e.warnings.invalid
}

// Warnings returns what external-dns warned about, except InvalidRecords.
func (e *ExternalDNS) Warnings() []string {
	e.warnings.mu.Lock()
	defer e.warnings.mu.Unlock()
	return slices.Clone(e.warnings.all)
}
