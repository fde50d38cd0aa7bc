package zonefile

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
)

// firstContent returns the content that a local server's zone has before its first change. Resolvers cache a negative answer for only five
// seconds, because users often ask for a name just before they publish it.
func (z *zone) firstContent() []byte {
	server := strings.TrimSuffix(strings.Replace(z.cfg.LocalServer, "*", z.name, 1), ".")
	return fmt.Appendf(nil, "@ 5 IN SOA %s. hostmaster.%s. 1 7200 3600 1209600 5\n@ 3600 IN NS %[1]s.\n", server, z.name)
}

// Create creates the file of a zone for a local server, unless it exists. Without Config.LocalServer, it does nothing.
func (b *Backend) Create(ctx context.Context, name string) error {
	if b.cfg.LocalServer == "" {
		return nil
	}
	z := b.zone("file: create", name)
	if _, err := os.Lstat(z.path); !errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err := z.create(ctx); err != nil {
		return z.fail(err)
	}
	return nil
}

// create writes the first content under the lock, so that the server never reads a part of it.
func (z *zone) create(ctx context.Context) error {
	temporary, err := lock(ctx, filepath.Join(filepath.Dir(z.path), temporaryName))
	if err != nil {
		return err
	}
	defer temporary.Close()
	if _, err := os.Lstat(z.path); err == nil { // another call has held the lock
		return os.Remove(temporary.Name())
	}
	const readableForAll = 0o644 // the server can run as another user
	if err := errors.Join(os.WriteFile(temporary.Name(), z.firstContent(), readableForAll), temporary.Chmod(readableForAll)); err != nil {
		return errors.Join(err, os.Remove(temporary.Name()))
	}
	return os.Rename(temporary.Name(), z.path)
}
