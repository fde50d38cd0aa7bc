package manifest

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
)

// Files are files and folders that are checked for changes.
type Files struct {
	paths       []string
	lastRead    string // the fingerprint when the caller read the files
	lastChecked string // the fingerprint at the last call of Changed
}

// Follow starts to track changes of the paths. It assumes that the caller reads their current content.
func Follow(paths ...string) *Files {
	f := &Files{paths: paths}
	f.lastChecked = f.fingerprint()
	f.lastRead = f.lastChecked
	return f
}

// Changed reports whether to read the files again: they have changed, but not since the last check. Editors write a file in several steps.
func (f *Files) Changed() bool {
	current, previous := f.fingerprint(), f.lastChecked
	f.lastChecked = current
	isStillChanging := current != previous
	if isStillChanging || current == f.lastRead {
		return false
	}
	f.lastRead = current
	return true
}

// fingerprint returns a text that is different after each change. It ignores errors, because reading the files reports them.
func (f *Files) fingerprint() string {
	var b strings.Builder
	add := func(file string) (isFolder bool) {
		info, err := os.Stat(file)
		if err == nil && !info.IsDir() {
			fmt.Fprintln(&b, file, info.Size(), info.ModTime().UnixNano())
		}
		return err == nil && info.IsDir()
	}
	for _, path := range f.paths {
		if isFolder := add(path); !isFolder {
			continue
		}
		_ = fs.WalkDir(os.DirFS(path), ".", func(name string, entry fs.DirEntry, _ error) error {
			switch {
			case entry == nil: // the folder has just been deleted
			case entry.IsDir() && name != "." && strings.HasPrefix(entry.Name(), "."):
				return fs.SkipDir
			case isManifest(name):
				add(filepath.Join(path, name))
			}
			return nil
		})
	}
	return b.String()
}
