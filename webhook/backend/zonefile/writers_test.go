package zonefile_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
)

// Several webhooks and an editor write one file, and no change is lost.
func TestConcurrentWritersLoseNoChange(t *testing.T) {
	t.Parallel()
	const writers, changesEach = 4, 10
	directory := t.TempDir()
	path := filepath.Join(directory, "db.example.org")
	save(t, path, smallest)
	var all sync.WaitGroup
	for w := range writers {
		b := open(t, directory)
		all.Go(func() {
			for i := range changesEach {
				change := []backend.Change{{New: set(fmt.Sprintf("w%d-%d.example.org", w, i), "A", "192.0.2.1")}}
				err := b.Apply(t.Context(), "example.org", change)
				for err != nil && backend.KindOf(err) == backend.Temporary { // external-dns retries, too
					err = b.Apply(t.Context(), "example.org", change)
				}
				if err != nil {
					t.Error(err)
					return
				}
			}
		})
	}

	all.Go(func() {
		for i := range changesEach {
			if err := appendLikeAnEditor(path, fmt.Sprintf("; note %d\n", i)); err != nil {
				t.Error(err)
				return
			}
		}
	})
	all.Wait()

	sets, err := open(t, directory).List(t.Context(), "example.org")
	text, _ := os.ReadFile(path)
	notes := strings.Count(string(text), "; note")
	isComplete := len(sets) == writers*changesEach && notes == changesEach
	if err != nil || !isComplete {
		t.Errorf("%d of %d names and %d of %d notes are left, %v", len(sets), writers*changesEach, notes, changesEach, err)
	}
}

// appendLikeAnEditor replaces a file by a copy with one more line. It takes no lock, but starts again if the file has changed meanwhile.
func appendLikeAnEditor(path, line string) error {
	draft := filepath.Join(filepath.Dir(path), "mine")
	for {
		old, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		if err := os.WriteFile(draft, append(old, line...), 0o600); err != nil {
			return err
		}
		if now, err := os.ReadFile(path); err == nil && string(now) == string(old) {
			return os.Rename(draft, path)
		}
	}
}

// A file that another program is writing is not read before it is complete.
func TestAPartlyWrittenFileIsNotParsed(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		directory := t.TempDir()
		path := filepath.Join(directory, "db.example.org")
		save(t, path, smallest+"a 60 A 192.0.2.1\n")
		go func() {
			time.Sleep(10 * time.Millisecond) // within the 20 ms for which List waits for further changes
			save(t, path, smallest+"a 60 A 192.0.2.1\nb 60 A 192.0.2.2\n")
		}()
		if sets, err := open(t, directory).List(t.Context(), "example.org"); err != nil || len(sets) != 2 {
			t.Errorf("List returned %v, %v", sets, err)
		}
	})
}

func TestModeAndSymlinkAreKept(t *testing.T) {
	t.Parallel()
	directory, elsewhere := t.TempDir(), t.TempDir()
	path := filepath.Join(elsewhere, "example")
	save(t, path, smallest)
	if err := errors.Join(os.Chmod(path, 0o664), os.Symlink(path, filepath.Join(directory, "db.example.org"))); err != nil {
		t.Fatal(err)
	}
	changes := []backend.Change{{New: set("a.example.org", "A", "192.0.2.1")}}
	if err := open(t, directory).Apply(t.Context(), "example.org", changes); err != nil {
		t.Fatal(err)
	}
	text, _ := os.ReadFile(path)
	info, err := os.Lstat(path)
	if err != nil || info.Mode() != 0o664 || !strings.Contains(string(text), "a.example.org. 60 IN A 192.0.2.1\n") {
		t.Errorf("%v, %v:\n%s", info.Mode(), err, text)
	}
	for _, d := range []string{directory, elsewhere} {
		if left, err := os.ReadDir(d); err != nil || len(left) != 1 {
			t.Errorf("%s has %v, %v", d, left, err)
		}
	}
}
