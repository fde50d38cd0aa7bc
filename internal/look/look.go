// Package look provides the style sheet and templates of all web pages. The pages have no scripts, and load nothing from
// other servers.
package look

import (
	"bytes"
	"crypto/sha256"
	_ "embed"
	"encoding/base64"
	"fmt"
	"html/template"
	"maps"
	"net/http"
	"regexp"
	"strings"
	"time"
)

//go:embed style.css
var style string

//go:embed parts.html
var parts string

// Policy returns the Content-Security-Policy of a page: the style sheet by its hash, the icon, and forms for the same
// program.
func Policy() string {
	hash := sha256.Sum256([]byte(style))
	return "default-src 'none'; img-src data:; style-src 'sha256-" + base64.StdEncoding.EncodeToString(hash[:]) +
		"'; base-uri 'none'; form-action 'self'; frame-ancestors 'none'"
}

// Page returns the template of a page for the current time. It adds the templates "icon" and "symbols", and functions for
// times and sentences.
func Page(source string, now time.Time, own template.FuncMap) (*template.Template, error) {
	funcs := template.FuncMap{
		"ago":      func(at time.Time) string { return Ago(now.Sub(at)) },
		"left":     func(at time.Time) string { return Ago(at.Sub(now)) },
		"clock":    func(at time.Time) string { return Clock(now, at) },
		"machine":  func(at time.Time) string { return at.UTC().Format(time.RFC3339) },
		"sentence": Sentence,
		"message":  Message,
		"css":      func() template.CSS { return template.CSS(style) },
	}
	maps.Copy(funcs, own)
	t, err := template.New("page").Funcs(funcs).Parse(parts)
	if err != nil {
		return nil, err
	}
	return t.Parse(source)
}

// Serve responds with a page, or with the error of draw.
func Serve(w http.ResponseWriter, status int, draw func(*bytes.Buffer) error) {
	var b bytes.Buffer
	if err := draw(&b); err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	h := w.Header()
	h.Set("Content-Type", "text/html; charset=utf-8")
	h.Set("Content-Security-Policy", Policy())
	h.Set("Referrer-Policy", "no-referrer")
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("Cache-Control", "no-store") // the page must not be cached
	w.WriteHeader(status)
	_, _ = w.Write(b.Bytes()) // fails only if the client has closed the connection
}

var (
	firstWord = regexp.MustCompile(`^[a-z]+[,:]?( |$)`) // not an identifier, such as a host name or a setting
	quoted    = regexp.MustCompile("`([^`]+)`")
)

// Sentence capitalizes the first word unless it is an identifier, because messages of programs start in lower case.
func Sentence(s string) string {
	if !firstWord.MatchString(s) {
		return s
	}
	return strings.ToUpper(s[:1]) + s[1:]
}

// Message returns the Sentence for a message of a program, with its commands in backticks as code.
func Message(s string) template.HTML {
	return template.HTML(quoted.ReplaceAllString(template.HTMLEscapeString(Sentence(s)), "<code>$1</code>")) // escaped here
}

const day = 24 * time.Hour

// Clock returns a time in UTC, with seconds if it is recent.
func Clock(now, at time.Time) string {
	if SameDay(now, at) && now.Sub(at) < time.Hour {
		return at.UTC().Format("15:04:05")
	}
	return Minute(now, at)
}

// Minute returns a time in UTC, with the date if it is not today.
func Minute(now, at time.Time) string {
	switch {
	case SameDay(now, at):
		return at.UTC().Format("15:04")
	case now.UTC().Year() == at.UTC().Year():
		return at.UTC().Format("2 Jan 15:04")
	}
	return at.UTC().Format("2 Jan 2006")
}

// SameDay reports whether two times are on the same day in UTC.
func SameDay(a, b time.Time) bool { return a.UTC().Truncate(day).Equal(b.UTC().Truncate(day)) }

// Ago returns a duration as text.
func Ago(d time.Duration) string {
	d = max(d, 0)
	switch {
	case d < time.Minute:
		return fmt.Sprintf("%d s", int(d.Seconds()))
	case d < time.Hour:
		return fmt.Sprintf("%d min", int(d.Minutes()))
	case d < 48*time.Hour:
		return fmt.Sprintf("%d h %02d min", int(d.Hours()), int(d.Minutes())%60)
	}
	return fmt.Sprintf("%d days", int(d.Hours()/24))
}
