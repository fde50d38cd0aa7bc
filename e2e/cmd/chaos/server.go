package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/spokedns/spokedns/e2e/stack"
)

// server is a primary on a small disk of its own. Our programs reach it through links that can be slow or cut; the other
// writers reach it directly.
type server struct {
	*stack.BIND
	name          string
	dns           *link
	control       *link
	backupDir     string // has the files of the backup
	backup        backup
	serials       map[string]uint32 // before the last restore
	backupSerials map[string]uint32
	freezing      sync.Mutex // locked while the process is stopped with SIGSTOP
}

const (
	diskSize = 64 << 20
	// The zones in named.conf are so large that a server takes a while to start.
	staticZones     = 4
	staticZoneNames = 60_000
)

func newServer(ctx context.Context, st *stack.Stack, name string, version stack.BINDVersion) (*server, error) {
	dir := filepath.Join(st.Dir, name)
	if err := os.Mkdir(dir, 0o700); err != nil {
		return nil, err
	}
	if err := syscall.Mount("tmpfs", dir, "tmpfs", 0, fmt.Sprintf("size=%d", diskSize)); err != nil {
		return nil, fmt.Errorf("mount a disk for %s: %w", name, err)
	}

	var large strings.Builder
	large.WriteString("$TTL 60\n@ SOA ns hostmaster 1 3600 600 604800 60\n@ NS ns\nns A 127.0.0.1\n")
	for i := range staticZoneNames {
		fmt.Fprintf(&large, "h%d A 10.0.%d.%d\n", i, byte(i>>8), byte(i))
	}
	if err := os.WriteFile(filepath.Join(dir, "elsewhere.db"), []byte(large.String()), 0o600); err != nil {
		return nil, err
	}
	statements := ""
	for i := range staticZones {
		statements += fmt.Sprintf("zone \"a%d.elsewhere.example\" { type primary; file \"elsewhere.db\"; };\n", i)
	}

	b, err := st.BIND(ctx, stack.BINDConfig{Name: name, Version: version, Statements: statements})
	if err != nil {
		return nil, err
	}
	s := &server{BIND: b, name: name, backupDir: filepath.Join(st.Dir, name+"-backup")}
	if s.dns, err = newLink(ctx, b.Addr); err != nil {
		return nil, err
	}
	s.control, err = newLink(ctx, b.Control)
	return s, err
}

// running reports whether the process has not exited.
func running(p *stack.Part) bool {
	select {
	case <-p.Done():
		return false
	default:
		return true
	}
}

// dataFiles returns the files that a server writes: zones, journals, and the list of zones.
func dataFiles(dir string) ([]string, error) {
	entries, err := os.ReadDir(dir)
	var names []string
	for _, e := range entries {
		excluded := slices.Contains([]string{"named.conf", "elsewhere.db", ballast}, e.Name())
		if !excluded && e.Type().IsRegular() {
			names = append(names, e.Name())
		}
	}
	return names, err
}

func copyData(from, to string) error {
	names, err := dataFiles(from)
	for _, name := range names {
		text, copyErr := os.ReadFile(filepath.Join(from, name))
		if copyErr == nil {
			copyErr = os.WriteFile(filepath.Join(to, name), text, 0o600)
		}
		err = errors.Join(err, copyErr)
	}
	return err
}

func dropData(dir string) error {
	names, err := dataFiles(dir)
	for _, name := range names {
		err = errors.Join(err, os.Remove(filepath.Join(dir, name)))
	}
	return err
}

// backUp copies the server's files at one moment, as a snapshot of its disk would.
func (s *server) backUp(m *model) error {
	s.freezing.Lock()
	defer s.freezing.Unlock()
	if running(s.Part) {
		if err := s.Freeze(); err != nil {
			return err
		}
		defer func() { _ = s.Signal(syscall.SIGCONT) }()
	}
	if err := os.RemoveAll(s.backupDir); err != nil {
		return err
	}
	if err := os.Mkdir(s.backupDir, 0o700); err != nil {
		return err
	}
	s.backup = m.snapshot(s.name)
	return copyData(s.Dir, s.backupDir)
}

// restore replaces the files of a stopped server with those of its backup.
func (s *server) restore(m *model) error {
	if err := errors.Join(dropData(s.Dir), copyData(s.backupDir, s.Dir)); err != nil {
		return err
	}
	m.restored(s.name, s.backup)
	return nil
}

// ballast is the file that fills a disk.
const ballast = "ballast"

// fill uses up all free space on the disk.
func (s *server) fill() error {
	f, err := os.OpenFile(filepath.Join(s.Dir, ballast), os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
	if err != nil {
		return err
	}
	defer f.Close()
	// Halve the block whenever it does not fit, until not even one byte does.
	block := make([]byte, 1<<20)
	for len(block) > 0 {
		if _, err := f.Write(block); errors.Is(err, syscall.ENOSPC) {
			block = block[:len(block)/2]
		} else if err != nil {
			return err
		}
	}
	return nil
}

func (s *server) free() error {
	return os.RemoveAll(filepath.Join(s.Dir, ballast))
}

// startSlowly starts the server as on an overloaded machine: while it loads its zones and receives queries, the process is stopped
// most of the time.
func (s *server) startSlowly(ctx context.Context) error {
	if err := s.Restart(ctx); err != nil {
		return err
	}
	part := s.Part
	go func() {
		const interruptions = 60
		for range interruptions {
			s.freezing.Lock()
			_ = part.Signal(syscall.SIGSTOP)
			time.Sleep(30 * time.Millisecond)
			_ = part.Signal(syscall.SIGCONT)
			s.freezing.Unlock()
			time.Sleep(10 * time.Millisecond)
		}
	}()
	return nil
}

// full reports whether the disk was filled and not freed.
func (s *server) full() bool {
	_, err := os.Stat(filepath.Join(s.Dir, ballast))
	return err == nil
}
