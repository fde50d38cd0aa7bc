// Package knot runs Knot DNS's control tool, knotc: it executes commands and transactions, and parses their output.
package knot

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/spokedns/spokedns/internal/sleep"
)

// Tool runs knotc for one control socket. It is safe for concurrent use.
type Tool struct {
	program, socket string

	mu sync.Mutex // Knot supports one transaction at a time
}

// New returns a Tool without running any command. The default program is knotc.
func New(program, socket string) *Tool {
	return &Tool{program: cmp.Or(program, "knotc"), socket: socket}
}

// Error is the error of a failed command.
type Error struct {
	Command string
	Text    string // for example "(no such zone found)"
}

// Error returns for example "knotc: zone-status: …".
func (e *Error) Error() string { return "knotc: " + e.Command + ": " + e.Text }

// Unreachable is the error if the tool cannot be started, or the server does not respond at the control socket.
type Unreachable struct {
	Socket string
	Err    error
}

// Error returns for example "knotc: /run/knot/knot.sock is not reached: …".
func (e *Unreachable) Error() string {
	return fmt.Sprintf("knotc: %s is not reached: %v", e.Socket, e.Err)
}

// Unwrap returns the cause.
func (e *Unreachable) Unwrap() error { return e.Err }

// Run executes a command, without a shell, and returns its output. Errors are *Error or *Unreachable.
func (t *Tool) Run(ctx context.Context, args ...string) (string, error) {
	cmd := exec.CommandContext(ctx, t.program, append([]string{"-s", t.socket}, args...)...)
	var out, errOut bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &errOut
	err := cmd.Run()
	// knotc writes the reason of a failure to its standard output.
	text := strings.TrimSpace(errOut.String() + out.String())
	switch {
	case ctx.Err() != nil:
		return "", &Unreachable{t.socket, context.Cause(ctx)}
	case err != nil && !errors.As(err, new(*exec.ExitError)):
		return "", &Unreachable{t.socket, err}
	case strings.Contains(text, "failed to connect") || strings.Contains(text, "failed to control"):
		return "", &Unreachable{t.socket, errors.New(text)}
	case err != nil:
		return "", &Error{command(args), strings.TrimSpace(strings.TrimPrefix(text, "error:"))}
	}
	return out.String(), nil
}

// command returns the first argument that is not an option.
func command(args []string) string {
	for _, a := range args {
		if !strings.HasPrefix(a, "-") {
			return a
		}
	}
	return ""
}

const (
	// ownMark is a part of all identifiers that we create. Knot has a single transaction for all clients, which stays
	// open until it is committed or aborted.
	ownMark = "spokedns"
	// abandonedAfter is the wait after which an open transaction of ours is assumed to be left over from a terminated process.
	abandonedAfter = 500 * time.Millisecond
	// maxWait is the maximum time to wait for another client's transaction.
	maxWait = 20 * time.Second
)

// Change executes all commands in a transaction. Each is "conf-set" or "conf-unset" with its arguments. It waits while
// others have an open transaction. An abandoned transaction that is empty or about our zones is aborted.
func (t *Tool) Change(ctx context.Context, commands [][]string) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	if err := t.begin(ctx); err != nil {
		return err
	}
	for _, c := range append(slices.Clone(commands), []string{"conf-commit"}) {
		if _, err := t.Run(ctx, c...); err != nil {
			// Other clients cannot start a transaction until this one is aborted, so do that even if the context has
			// ended.
			aborting, cancel := context.WithTimeout(context.WithoutCancel(ctx), 5*time.Second)
			defer cancel()
			_, _ = t.Run(aborting, "conf-abort")
			return err
		}
	}
	return nil
}

// begin opens a transaction, and retries while another one is open.
func (t *Tool) begin(ctx context.Context) error {
	const pause = 20 * time.Millisecond
	for waited := time.Duration(0); ; waited += pause {
		_, err := t.Run(ctx, "conf-begin")
		if !Says(err, "too many transactions") {
			return err
		}
		if waited >= maxWait {
			return fmt.Errorf(
				"another program or user has an open transaction on %s for %s. End it with `knotc conf-abort`: %w", t.socket,
				maxWait, err,
			)
		}
		if waited > abandonedAfter {
			if err := t.abortAbandoned(ctx); err != nil {
				return err
			}
		}
		if sleep.For(ctx, pause) != nil {
			return err
		}
	}
}

// abortAbandoned aborts the open transaction if it is empty or ours. It only fails if the server is unreachable. If the server refuses a
// command, begin tries again.
func (t *Tool) abortAbandoned(ctx context.Context) error {
	diff, err := t.Run(ctx, "conf-diff")
	isEmptyOrOurs := strings.TrimSpace(diff) == "" || strings.Contains(diff, ownMark)
	if err == nil && isEmptyOrOurs {
		_, err = t.Run(ctx, "conf-abort")
	}
	if isRefused := errors.As(err, new(*Error)); isRefused {
		return nil
	}
	return err
}

// Says reports whether err is an error of knotc that contains the text.
func Says(err error, text string) bool {
	var e *Error
	return errors.As(err, &e) && strings.Contains(e.Text, text)
}

// Section returns the items of a section, for example "zone[example.org]", with their values. It returns nil if the
// section does not exist.
func (t *Tool) Section(ctx context.Context, id string) (map[string][]string, error) {
	text, err := t.Run(ctx, "conf-read", id)
	if Says(err, "invalid identifier") {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	return items(text), nil
}

// items parses lines such as `zone[example.org.].acl = a b`.
func items(text string) map[string][]string {
	out := map[string][]string{}
	for line := range strings.Lines(text) {
		path, value, ok := strings.Cut(strings.TrimSpace(line), " = ")
		_, item, hasItem := strings.Cut(path, "].")
		if !ok || !hasItem {
			continue
		}
		for _, v := range strings.Fields(value) {
			out[item] = append(out[item], strings.Trim(v, `"`))
		}
	}
	return out
}

// Identifiers returns the identifiers in a section, such as "acl", "remote" or "zone", that start with a prefix.
func (t *Tool) Identifiers(ctx context.Context, section, prefix string) ([]string, error) {
	text, err := t.Run(ctx, "conf-read", section)
	if err != nil {
		return nil, err
	}
	var out []string
	for line := range strings.Lines(text) {
		path, value, ok := strings.Cut(strings.TrimSpace(line), " = ")
		value = strings.Trim(value, `"`)
		isIdentifier := ok && !strings.Contains(path, "[") // "acl.id = a", and not "acl[a].key = k"
		if isIdentifier && strings.HasPrefix(value, prefix) {
			out = append(out, value)
		}
	}
	return out, nil
}
