package externaldns

import (
	"encoding/json"
	"os"

	"github.com/spokedns/spokedns/webhook/status/finding"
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

// SelectionOfChart returns what the chart's external-dns selects, or nil if its flags are unknown.
func SelectionOfChart() finding.Flags {
	flags, areKnown := FlagsOfChart()
	if !areKnown {
		return nil
	}
	s, err := NewSelection(flags)
	if err != nil {
		return nil // external-dns reports its invalid flags
	}
	return s
}
