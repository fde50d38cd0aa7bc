package externaldns

import (
	"encoding/json"
	"os"

	"sigs.k8s.io/external-dns/plan"
)

// FlagsOfChart returns the flags that the chart gives to external-dns, and that the configuration does not repeat. It returns false outside
// the chart's pods, and with charts that do not pass them.
func FlagsOfChart() (flags []string, areKnown bool) {
	if json.Unmarshal([]byte(os.Getenv("FLAGS_OF_EXTERNAL_DNS")), &flags) != nil {
		return nil, false
	}
	flags, _ = SplitKnown(flags)
	flags, _ = SplitHidden(flags)
	return flags, true
}

// ManagedByChart returns a function that reports whether the chart's external-dns selects a record by its name and type. It returns nil if
// the flags are unknown.
func ManagedByChart() func(host, recordType string) bool {
	flags, areKnown := FlagsOfChart()
	if !areKnown {
		return nil
	}
	s, err := NewSelection(flags)
	if err != nil {
		return nil // external-dns reports its invalid flags
	}
	return func(host, recordType string) bool {
		return s.Manages(host) && plan.IsManagedRecord(recordType, s.config.ManagedDNSRecordTypes, s.config.ExcludeDNSRecordTypes)
	}
}
