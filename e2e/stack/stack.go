// Package stack runs the real servers and programs that tests, the demo and the benchmark use: it starts them on loopback from a temporary
// directory, waits until they respond, and stops them.
//
// If a program is not installed, the error explains how to install it. Tests are never skipped for that reason.
package stack

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/spokedns/spokedns/release/checkout"
)

// Stack is a set of processes that are stopped together.
type Stack struct {
	Dir string // working directory; every process has a sub-directory and a log file in it

	mu    sync.Mutex
	parts []*Part
}

// New returns an empty stack working in dir, which must exist.
func New(dir string) *Stack { return &Stack{Dir: dir} }

// ForTest returns a stack that is closed when the test ends. If the test fails, it prints the end of each process's log.
func ForTest(t testing.TB) *Stack {
	t.Helper()
	s := New(t.TempDir())
	t.Cleanup(func() {
		s.Close()
		if t.Failed() {
			var b strings.Builder
			s.PrintLogs(&b, 40)
			t.Log(b.String())
		}
	})
	return s
}

// Close stops every process in reverse order of their start, and waits for it.
func (s *Stack) Close() {
	s.mu.Lock()
	parts := slices.Clone(s.parts)
	s.mu.Unlock()
	for _, p := range slices.Backward(parts) {
		p.Stop()
	}
}

// PrintLogs writes the last n lines of every process's log.
func (s *Stack) PrintLogs(w io.Writer, n int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, p := range s.parts {
		fmt.Fprintf(w, "--- %s\n%s\n", p.Name, p.LogTail(n))
	}
}

// Part is one running program.
type Part struct {
	Name string
	Log  string // path of the file with its standard output and error
	cmd  *exec.Cmd
	done chan struct{} // closed when the process has exited
	err  error         // valid once done is closed
}

// Patience is the timeout for a process to become ready on a busy machine.
const Patience = 3 * time.Minute

// Start runs a program with its output in <Dir>/<name>.log and waits until ready returns nil.
// If the program exits before, the error contains the end of its log.
func (s *Stack) Start(ctx context.Context, name string, ready func(context.Context) error, cmd *exec.Cmd) (*Part, error) {
	p := &Part{Name: name, Log: filepath.Join(s.Dir, name+".log"), cmd: cmd, done: make(chan struct{})}
	log, err := os.OpenFile(p.Log, os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
	if err != nil {
		return nil, err
	}
	defer log.Close()

	cmd.Stdout, cmd.Stderr = log, log
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
	if err := cmd.Start(); err != nil {
		return nil, fmt.Errorf("start %s: %w", name, err)
	}
	go func() {
		p.err = cmd.Wait()
		close(p.done)
	}()

	s.mu.Lock()
	s.parts = append(s.parts, p)
	s.mu.Unlock()

	if err := p.await(ctx, ready); err != nil {
		p.Stop()
		return nil, err
	}
	return p, nil
}

func (p *Part) await(ctx context.Context, ready func(context.Context) error) error {
	if ready == nil {
		return nil
	}
	err := Await(ctx, Patience, p.done, ready)
	if err == nil {
		return nil
	}
	select {
	case <-p.done:
		err = errors.Join(err, p.err)
	default:
	}
	return fmt.Errorf("%s is not ready: %w:\n%s", p.Name, err, p.LogTail(20))
}

// PID is the process id.
func (p *Part) PID() int { return p.cmd.Process.Pid }

// Args returns the command-line arguments of the process.
func (p *Part) Args() []string { return p.cmd.Args[1:] }

// Done is closed when the process has exited.
func (p *Part) Done() <-chan struct{} { return p.done }

// Signal sends a signal to the process.
func (p *Part) Signal(sig os.Signal) error { return p.cmd.Process.Signal(sig) }

// Freeze stops the process until it gets a SIGCONT, and waits until it has stopped: on a busy machine it continues for a
// while after the signal.
func (p *Part) Freeze() error {
	if err := p.Signal(syscall.SIGSTOP); err != nil {
		return err
	}
	const maxPolls = 1000
	for range maxPolls {
		stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", p.PID()))
		if err != nil {
			return err
		}
		if bytes.Contains(stat, []byte(") T ")) { // proc_pid_stat(5): stopped on a signal
			return nil
		}
		time.Sleep(10 * time.Millisecond)
	}
	return errors.New("the process does not stop")
}

// Kill ends the process at once, as a crash would, and waits for it.
func (p *Part) Kill() {
	_ = p.cmd.Process.Kill()
	<-p.done
}

// Stop sends SIGTERM, kills the process after ten seconds, and waits for it.
func (p *Part) Stop() {
	_ = p.cmd.Process.Signal(syscall.SIGTERM)
	select {
	case <-p.done:
	case <-time.After(10 * time.Second):
		p.Kill()
	}
}

// LogTail returns the last n lines of the log.
func (p *Part) LogTail(n int) string { return LastLines(p.Log, n) }

// LastLines returns the last n lines of a file, or why it cannot be read.
func LastLines(file string, n int) string {
	b, err := os.ReadFile(file)
	if err != nil {
		return err.Error()
	}
	lines := strings.Split(strings.TrimRight(string(b), "\n"), "\n")
	return strings.Join(lines[max(0, len(lines)-n):], "\n")
}

// Root is the top of the checkout that the process was started in.
func Root() string { return checkout.Root() }

// RareGC is an environment variable for Kubernetes and its clients, which would spend a third of their time collecting garbage. The
// programs under test keep their default.
const RareGC = "GOGC=400"

// Tool is the path of a program that `make tools` built, "etcd" for example.
func Tool(name string) (string, error) { return checkout.Tool(name) }

// Program builds one of our programs from this checkout, unless it is up to date, and returns its path.
func Program(ctx context.Context, name string) (string, error) { return checkout.Program(ctx, name) }

// System returns the path of an installed program. It searches PATH and the sbin directories.
func System(name, debianPackage string) (string, error) {
	for _, dir := range append(filepath.SplitList(os.Getenv("PATH")), "/usr/sbin", "/usr/local/sbin", "/sbin") {
		path := filepath.Join(dir, name)
		fi, err := os.Stat(path)
		isExecutable := err == nil && fi.Mode()&0o111 != 0 && !fi.IsDir()
		if isExecutable {
			return path, nil
		}
	}
	return "", fmt.Errorf("%s is missing: run `make packages`, or install the Debian package %s", name, debianPackage)
}
