package zonefile

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/backend"
)

// Only the webhook reads the ownership records of a local server's zone, and they would show the names of objects to all clients. So they
// are in a second file, which the server does not load.

// ownershipPath returns the path of that file. Like temporaryName, its name must not contain "db.".
func (z *zone) ownershipPath() string {
	return filepath.Join(z.cfg.Directory, temporaryName+"-"+strings.ReplaceAll(filepath.Base(z.path), ".", "_"))
}

// belongsInOwnershipFile reports whether a new RRset is an ownership record that must not be served. An encrypted one looks like any long
// token, but is written together with the records of another name.
func (z *zone) belongsInOwnershipFile(set *backend.RRset) bool {
	if z.cfg.LocalServer == "" || set.Type != "TXT" {
		return false
	}
	describesOtherName := cmp.Or(z.units[set.Key], set.Name) != set.Name
	isForClients := func(text string) bool {
		return ownership.Of(text) == "" && (!describesOtherName || !ownership.Sealed(text))
	}
	return !slices.ContainsFunc(set.Values, isForClients)
}

// moveOwnershipRecords removes the ownership records from the served file. If that fails, they still work where they are, and the next
// listing or change reports the cause.
func (z *zone) moveOwnershipRecords(ctx context.Context) {
	c, err := z.read(ctx)
	if err != nil {
		return
	}
	var edits []edit
	for _, r := range c.served.records {
		for _, e := range c.Names[r.key.Name] {
			if e.Key == r.key && e.Set != nil && z.belongsInOwnershipFile(e.Set) {
				edits = append(edits, edit{Before: &e, After: &e})
			}
		}
	}
	if len(edits) > 0 {
		_ = z.Send(ctx, edits)
	}
}

// ownershipUpdate changes the ownership file together with the zone file. It adds ownership records before the zone file is replaced, and
// deletes them afterwards, so that no crash leaves a record without an owner.
type ownershipUpdate struct {
	path   string
	locked *os.File

	before, after, written []byte
}

// lock keeps other writers out until end, because the lock of the zone file ends when that is replaced.
func (u *ownershipUpdate) lock(ctx context.Context, c Config) (err error) {
	if c.LocalServer != "" {
		u.locked, err = lock(ctx, filepath.Join(c.Directory, temporaryName+"-lock"))
	}
	return err
}

// begin writes the next ownership records, and still those that the edits delete.
func (u *ownershipUpdate) begin(current, next *file, edits []edit) error {
	u.before, u.after, u.written = current.bytes, next.bytes, current.bytes
	isDeleted := map[backend.Key]bool{}
	for _, e := range edits {
		isDeleted[e.Key()] = e.After == nil
	}
	both := slices.Clip(next.bytes)
	for _, r := range current.records {
		if isDeleted[r.key] {
			both = append(both, r.text...)
		}
	}
	return u.write(both)
}

// end completes the update, or undoes it if the zone file was not replaced because of err. It returns the errors of both files.
func (u *ownershipUpdate) end(err error) error {
	if u.locked != nil {
		defer u.locked.Close()
	}
	if err != nil {
		return errors.Join(err, u.write(u.before))
	}
	return u.write(u.after)
}

func (u *ownershipUpdate) write(text []byte) error {
	if bytes.Equal(text, u.written) {
		return nil
	}
	f, err := os.OpenFile(u.path+"-next", os.O_WRONLY|os.O_CREATE|os.O_TRUNC, readableForAll)
	if err != nil {
		return err
	}
	_, err = f.Write(text)
	if err := cmp.Or(err, f.Sync(), f.Close()); err != nil {
		return errors.Join(err, os.Remove(f.Name()))
	}
	u.written = text
	return os.Rename(f.Name(), u.path)
}
