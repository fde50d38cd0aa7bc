package program_test

import (
	"errors"
	"log/slog"
	"strings"
	"testing"

	"github.com/spokedns/spokedns/program"
)

func TestLogsAndErrorsHideCredentialsInURLs(t *testing.T) {
	const message = `Get "https://hush@example.org/?token=hush": refused`
	var out strings.Builder
	program.Logger(&out, "json", slog.LevelInfo).Info(message, "text", message, "error", errors.New(message))
	program.PrintError(&out, "test", message)
	if got := out.String(); strings.Contains(got, "hush") || strings.Count(got, "refused") != 4 {
		t.Error(got)
	}
}
