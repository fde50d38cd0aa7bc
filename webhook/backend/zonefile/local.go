package zonefile

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/webhook/backend"
)

// readableForAll is the mode of new files. The server and commands can run as other users.
const readableForAll = 0o644

// firstContent returns the content that a local server's zone has before its first change. Resolvers cache a negative answer for only five
// seconds, because users often ask for a name just before they publish it. That is also the TTL of the SOA record, because CoreDNS
// does not lower it in negative answers.
func (z *zone) firstContent() []byte {
	return fmt.Appendf(nil, "@ 5 IN SOA %s. hostmaster.%s. 1 7200 3600 1209600 5\n@ 3600 IN NS %[1]s.\n", z.serverName(), z.name)
}

// serverName returns the canonical name of the local server, or "".
func (z *zone) serverName() string {
	return strings.ToLower(strings.TrimSuffix(strings.Replace(z.cfg.LocalServer, "*", z.name, 1), "."))
}

// followAlias replaces the zone's NS record if an edit changes an alias at the name of the local server. That name is an alias if its load
// balancer has a host name, and an NS record must not point to one (RFC 2181 §10.3). NS records that a user has written stay.
func (z *zone) followAlias(c *content, e edit, changed replacements) error {
	if e.Key() != (backend.Key{Name: z.serverName(), Type: "CNAME"}) {
		return nil
	}
	nameWith := func(alias *entry) string {
		if alias == nil {
			return z.serverName() + "."
		}
		return alias.Set.Values[0] + "."
	}
	key := backend.Key{Name: z.name, Type: "NS"}
	if slices.ContainsFunc(c.served.records, func(r record) bool { return r.key == key && r.value() != nameWith(e.Before) }) {
		return nil
	}
	line, err := z.parseFile(z.path, fmt.Appendf(nil, "%s. 3600 IN NS %s\n", z.name, nameWith(e.After)))
	changed[key] = line.records
	return err
}

// Create creates the file of a zone for a local server. From an existing file, it moves the ownership records to their own file. Without
// Config.LocalServer, it does nothing.
func (b *Backend) Create(ctx context.Context, name string) error {
	if b.cfg.LocalServer == "" {
		return nil
	}
	z := b.zone("file: create", name)
	if err := z.create(ctx); err != nil {
		return z.fail(err)
	}
	z.moveOwnershipRecords(ctx)
	return nil
}

// create writes the first content of a local server's missing file under the lock, so that the server never reads a part of it.
func (z *zone) create(ctx context.Context) error {
	if _, err := os.Lstat(z.path); z.cfg.LocalServer == "" || !errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	temporary, err := lock(ctx, filepath.Join(filepath.Dir(z.path), temporaryName))
	if err != nil {
		return err
	}
	defer temporary.Close()
	if _, err := os.Lstat(z.path); err == nil { // another call has held the lock
		return os.Remove(temporary.Name())
	}
	if err := errors.Join(os.WriteFile(temporary.Name(), z.firstContent(), readableForAll), temporary.Chmod(readableForAll)); err != nil {
		return errors.Join(err, os.Remove(temporary.Name()))
	}
	return os.Rename(temporary.Name(), z.path)
}
