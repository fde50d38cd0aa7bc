package demo

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"
	"golang.org/x/term"

	"github.com/spokedns/spokedns/internal/listwatch"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/dryrun"
	"github.com/spokedns/spokedns/webhook/dryrun/answer"
	"github.com/spokedns/spokedns/webhook/dryrun/manifest"
	"github.com/spokedns/spokedns/webhook/server/commandline"
	"github.com/spokedns/spokedns/webhook/view"
)

// session is a running demo. It follows changes of the manifests and the configuration file, and prints how the answers change.
type session struct {
	*dryrun.Session
	invocation  *commandline.Invocation
	log         *slog.Logger
	screen      wrapping
	input       manifest.Input
	stdin       []byte // the manifests from standard input
	cluster     *manifest.Server
	nameServers *dryrun.NameServers
	manifests   *manifest.Files
	rules       *manifest.Files // nil without a configuration file

	serversByView    atomic.Pointer[map[string]nameServer] // for the page
	newConfirmations chan []view.Confirmation
	confirmations    []view.Confirmation // those that have not had their effect yet

	table        *Table              // the most recent table
	rulesApplied bool                // changed rules are in use, and the screen does not show their effect yet
	errors       map[string][]string // the errors on the screen, by source
}

const (
	fileInterval = 150 * time.Millisecond
	// maxUnsettled is how often printing the table may be postponed because it is unknown whether external-dns has processed all changes.
	maxUnsettled   = 5
	maxQueries     = 32 // concurrent DNS queries
	maxChangeLines = 10
)

// start starts the dry run with the manifests and the configuration.
func start(
	ctx context.Context, in *commandline.Invocation, opts *flags, externalDNSFlags []string, stdin io.Reader, screen wrapping,
) (*session, error) {
	s := &session{
		invocation: in, log: slog.New(slog.DiscardHandler), screen: screen, errors: map[string][]string{},
		newConfirmations: make(chan []view.Confirmation, 1),
		manifests:        manifest.Follow(opts.File...), input: manifest.Input{Paths: opts.File, Exclude: in.Config, Address: opts.Address},
	}
	if slices.Contains(opts.File, "-") {
		text, err := manifest.ReadAll(stdin)
		if err != nil {
			return nil, fmt.Errorf("--file=-: %w", err)
		}
		s.stdin = text
	}
	if in.Config != "" {
		s.rules = manifest.Follow(in.Config)
	}

	f, err := in.InMemory()
	if err != nil {
		return nil, err
	}
	s.cluster = manifest.NewServer(s.readManifests())
	if s.input.Previous.Count == 0 { // Previous has the objects that were just read
		return nil, errors.New("--file: no Kubernetes object was found")
	}

	settings := &dryrun.Settings{
		Invocation: in, Cluster: s.cluster.Config(), Manifests: func() *manifest.Objects { return s.input.Previous },
		EmptyZones: true, Delays: true, Flags: externalDNSFlags, Log: s.log, Address: opts.Address,
	}
	if s.Session, err = settings.Start(ctx, f); err != nil {
		return nil, err
	}
	const anyPort = true // if the requested one is in use
	s.nameServers = dryrun.NewNameServers(ctx, opts.Answer, anyPort, screen)
	return s, nil
}

// columnsOf returns the width of a terminal, or 0 if there is none.
func columnsOf(screen io.Writer) int {
	file, ok := screen.(*os.File)
	if !ok {
		return 0
	}
	columns, _, err := term.GetSize(int(file.Fd()))
	if err != nil {
		return 0
	}
	return columns
}

// follow updates the answers when a file changes, until ctx ends.
func (s *session) follow(ctx context.Context) {
	unprintedUpdates := 0
	for ctx.Err() == nil {
		started := time.Now()
		wait := fileInterval
		s.reloadChangedFiles(ctx)
		s.applyConfirmations()
		if !s.settled() {
			table, err := s.update(ctx)
			unprintedUpdates++
			isComplete := err == nil && s.settled()
			isOverdue := unprintedUpdates > maxUnsettled && (err != nil || !s.isExternalDNSBehind())
			if isComplete || isOverdue {
				unprintedUpdates = 0
				s.printErrors("webhook", lines(err)...)
				s.printChanges(table)
			}
			// With some kinds of objects, settled never reports true. Waiting as long as the update took limits the load.
			wait = max(wait, time.Since(started))
		}
		listwatch.Wait(ctx, wait)
	}
}

func (s *session) reloadChangedFiles(ctx context.Context) {
	if s.manifests.Changed() {
		s.cluster.Replace(s.readManifests())
	}
	if s.rules != nil && s.rules.Changed() {
		err := s.applyRules(ctx)
		s.NoteReload(err)
		s.printErrors("rules", lines(err)...)
		s.rulesApplied = err == nil
	}
}

func (s *session) applyConfirmations() {
	select {
	case names := <-s.newConfirmations:
		s.confirmations = append(s.confirmations, names...)
	default:
	}
	s.confirmations = s.Current().Provider().UseConfirmations(s.confirmations)
}

// settled reports whether external-dns has processed all objects and rules.
func (s *session) settled() bool {
	return s.Current().Provider().Quiet(s.Watcher().Changes().Version)
}

// isExternalDNSBehind reports whether external-dns had not read a recent change of an object in its last synchronization. Names are then
// held for a moment, which is not worth a table.
func (s *session) isExternalDNSBehind() bool {
	return len(s.Current().Provider().Knowledge().OutdatedHosts) > 0
}

// readManifests returns the objects of the manifests. If a file is invalid, its previous objects are returned.
func (s *session) readManifests() *manifest.Objects {
	s.input.Stdin = bytes.NewReader(s.stdin)
	objects, problems := manifest.Read(s.input)
	s.input.Previous = objects
	var messages []string
	for _, problem := range append(problems, objects.Warnings...) {
		messages = append(messages, problem.Error())
	}
	s.printErrors("manifests", messages...)
	return objects
}

// applyRules applies the configuration file. An invalid file changes nothing.
func (s *session) applyRules(ctx context.Context) error {
	f, err := s.invocation.InMemory()
	if err != nil {
		return err
	}
	return s.Reconfigure(ctx, f)
}

// update lets external-dns synchronize, and returns the answers.
func (s *session) update(ctx context.Context) (*Table, error) {
	if err := s.UpdateExternalDNS(); err != nil {
		return nil, err
	}
	if err := s.Synchronize(ctx); err != nil {
		return nil, err
	}
	s.printErrors("external-dns", s.ExternalDNS.Warnings()...)
	if err := s.nameServers.Update(s.Session); err != nil {
		return nil, err
	}
	servers := map[string]nameServer{}
	for i, v := range s.Configuration().Views {
		servers[v.Name] = nameServer(s.nameServers.Address(i))
	}
	s.serversByView.Store(&servers)
	return s.query(ctx)
}

// query asks the DNS servers for all known names.
func (s *session) query(ctx context.Context) (*Table, error) {
	provider := s.Judge()
	objects := s.Watcher().Snapshot()
	t := &Table{}
	for _, v := range s.Configuration().Views {
		t.Views = append(t.Views, v.Name)
	}
	hosts := slices.AppendSeq(provider.Hosts(), claim.Hosts(objects))
	slices.Sort(hosts)
	blocked, explain := provider.Health().Stopped, s.NameExplainer()
	for _, host := range slices.Compact(hosts) {
		t.Add(host, objects.ByHost(host), explain(host), blocked)
	}

	queries, ctx := errgroup.WithContext(ctx)
	queries.SetLimit(maxQueries)
	for _, row := range t.Rows {
		for i := range t.Views {
			queries.Go(func() (err error) {
				row.Answers[i].Values, err = answer.Ask(ctx, s.nameServers.Address(i), row.Host, row.Type)
				return err
			})
		}
	}
	return t, queries.Wait()
}

// printErrors prints each error from a source that is not on the screen yet.
func (s *session) printErrors(source string, messages ...string) {
	for _, message := range messages {
		if !slices.Contains(s.errors[source], message) {
			fmt.Fprintf(s.screen, "  ! %s\n", message)
		}
	}
	if len(messages) == 0 && len(s.errors[source]) > 0 {
		fmt.Fprintf(s.screen, "  %s: no errors any more\n", source)
	}
	s.errors[source] = messages
}

func lines(err error) []string {
	if err == nil {
		return nil
	}
	return strings.Split(err.Error(), "\n")
}

// printChanges prints the differences from the last table, and the new table. table is nil after an error.
func (s *session) printChanges(table *Table) {
	if table == nil {
		return
	}
	changes := table.ChangesSince(s.table)
	oldViews := s.table.Views
	s.table = table
	s.printErrors("deletions", s.Current().Provider().Health().Stopped...)
	if s.rulesApplied && len(changes) == 0 {
		fmt.Fprintln(s.screen, "  rules: applied, and no answer has changed")
	}
	s.rulesApplied = false
	if len(changes) == 0 {
		return
	}

	for _, line := range changes[:min(maxChangeLines, len(changes))] {
		fmt.Fprintf(s.screen, "  %s\n", line)
	}
	if more := len(changes) - maxChangeLines; more > 0 {
		fmt.Fprintf(s.screen, "  … and %d more\n", more)
	}
	fmt.Fprintf(s.screen, "\n%s%s\n", table.Text(s.screen.columns), s.notes())
	if !slices.Equal(table.Views, oldViews) {
		s.printQueries()
	}
}

// notes returns the text below the table.
func (s *session) notes() string {
	notes := s.Assumptions()
	if outside := s.OutsideZones(); outside != "" {
		notes = append(notes, outside+": must be under zones in "+cmp.Or(s.invocation.Config, "the flags"))
	}
	if len(notes) == 0 {
		return ""
	}
	return "\n  " + strings.Join(notes, "\n  ") + "\n"
}

// printHelp starts the web page, and prints what the user can do.
func (s *session) printHelp(ctx context.Context, opts *flags) error {
	address, err := s.servePage(ctx, opts.Pages)
	if err != nil {
		return err
	}
	fmt.Fprintln(s.screen)
	s.printQueries()
	fmt.Fprintf(s.screen, "  %-10s %s: edit, add or delete a file to see the new answers\n", "Change", strings.Join(opts.File, ", "))
	if s.invocation.Config != "" {
		fmt.Fprintf(s.screen, "  %-10s %s: which addresses each view publishes\n", "Rules", s.invocation.Config)
	}
	fmt.Fprintf(s.screen, "  %-10s http://%s/\n", "All names", address)
	fmt.Fprintf(s.screen, "  %-10s Ctrl-C\n", "End")
	explain := fmt.Sprintf("%s explain %s --url=http://%s", os.Args[0], s.table.Example(), address)
	fmt.Fprintf(s.screen.Writer, "  %-10s %s\n\n", "Why?", explain) // not wrapped, for copying
	return nil
}

// printQueries prints a dig command for each view. Commands are not wrapped, so that they can be copied.
func (s *session) printQueries() {
	title := "Ask"
	example := s.table.Example()
	for i, v := range s.table.Views {
		fmt.Fprintf(s.screen.Writer, "  %-10s %s +short %s    # %s\n", title, s.nameServers.Dig(i), example, v)
		title = ""
	}
}
