package program_test

import (
	"errors"
	"log/slog"
	"strings"
	"testing"

	"github.com/spokedns/spokedns/internal/program"
)

func TestLogsAndErrorsHideCredentialsInURLs(t *testing.T) {
	const message = `Get "https://hush@example.org/?token=hush": refused`
	var out strings.Builder
	program.Logger(&out, "json", slog.LevelInfo).Info(message, "text", message, "error", errors.New(message))
	program.PrintError(&out, "test", message)
	const copies = 4 // three in the log, and one from PrintError
	if got := out.String(); strings.Contains(got, "hush") || strings.Count(got, "refused") != copies {
		t.Error(got)
	}
}
