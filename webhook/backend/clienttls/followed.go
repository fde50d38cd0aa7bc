package clienttls

import (
	"crypto/sha256"
	"fmt"
	"sync"

	"github.com/spokedns/spokedns/internal/textfile"
)

// Version is a hash of the contents of files.
type Version [sha256.Size]byte

// VersionOf hashes the current contents of files. An unreadable file or an empty path counts as an empty file.
func VersionOf(files ...string) Version {
	h := sha256.New()
	for _, file := range files {
		content, _ := textfile.Raw(file)
		_, _ = fmt.Fprintf(h, "%d:", len(content)) // so that the hash changes if bytes move to another file
		_, _ = h.Write(content)
	}
	return Version(h.Sum(nil))
}

// Followed caches a value that is built from files. It rebuilds the value when they change, such as when the kubelet updates a Secret.
type Followed[T any] struct {
	build func() (T, error)
	files []string

	mu        sync.Mutex
	built     bool
	builtFrom Version
	value     T
}

// Follow returns a Followed that creates its value with build. It does not read the files yet.
func Follow[T any](build func() (T, error), files ...string) *Followed[T] {
	return &Followed[T]{build: build, files: files}
}

// Now returns the value for the current contents of the files. Errors are not cached.
func (f *Followed[T]) Now() (T, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	current := VersionOf(f.files...) // before build, so that a change in between is seen next time
	if f.built && f.builtFrom == current {
		return f.value, nil
	}
	value, err := f.build()
	f.value = value
	f.builtFrom = current
	f.built = err == nil
	return value, err
}
