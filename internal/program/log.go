package program

import (
	"io"
	"log/slog"

	"github.com/alecthomas/kong"

	"github.com/spokedns/spokedns/internal/secret"
)

// Log contains the flags for logs and the version.
type Log struct {
	LogLevel  slog.Level       `default:"info" group:"Operations" help:"debug, info, warn or error."`
	LogFormat string           `default:"text" enum:"text,json" group:"Operations" help:"text or json."`
	Version   kong.VersionFlag `env:"-" group:"Operations" help:"Print the version and exit."`
}

// Logger returns a logger that writes to w.
func (l Log) Logger(w io.Writer) *slog.Logger { return Logger(w, l.LogFormat, l.LogLevel) }

// Logger returns a logger that writes to w, with the format "text" or "json".
func Logger(w io.Writer, format string, level slog.Leveler) *slog.Logger {
	options := &slog.HandlerOptions{Level: level, ReplaceAttr: hideCredentials}
	if format == "json" {
		return slog.New(slog.NewJSONHandler(w, options))
	}
	return slog.New(slog.NewTextHandler(w, options))
}

// hideCredentials hides the credentials in URLs, which errors of HTTP clients quote.
func hideCredentials(_ []string, a slog.Attr) slog.Attr {
	// Any would allocate for strings and times, and a first synchronization can log 100,000 changes.
	isText := a.Value.Kind() == slog.KindString
	if a.Value.Kind() == slog.KindAny {
		_, isText = a.Value.Any().(error)
	}
	if isText {
		text := a.Value.String()
		if shown := secret.HideInURLs(text); shown != text {
			return slog.String(a.Key, shown)
		}
	}
	return a
}
