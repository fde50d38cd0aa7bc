package zonefile

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"github.com/spokedns/spokedns/internal/sleep"
	"github.com/spokedns/spokedns/program/textfile"
)

// errChanged reports that another program has changed the file.
var errChanged = errors.New("the zone file was changed meanwhile")

// temporaryName is the name of the file in which the next content of a zone file is written. The file is also the lock for all writers of
// the directory. The name must not contain "db.", because CoreDNS's plugin auto would then load the file.
const temporaryName = ".spokedns"

// replace atomically replaces the content of a file, if the file still has the old content that change returns. Symbolic links, the mode
// and the owner are kept.
func replace(ctx context.Context, path string, change func() (old, text []byte, err error)) error {
	path, err := filepath.EvalSymlinks(path)
	if err != nil {
		return err
	}
	next, err := lock(ctx, filepath.Join(filepath.Dir(path), temporaryName))
	if err != nil {
		return err
	}
	defer next.Close() // also releases the lock
	if err := writeNext(next, path, change); err != nil {
		return errors.Join(err, os.Remove(next.Name()))
	}
	if directory, err := os.Open(filepath.Dir(path)); err == nil { // the file is already replaced; Sync makes this durable
		_ = directory.Sync()
		_ = directory.Close()
	}
	return nil
}

func writeNext(next *os.File, path string, change func() (old, text []byte, err error)) error {
	old, text, err := change()
	if err != nil {
		return err
	}
	if err := next.Truncate(0); err != nil { // remove the content of an interrupted write
		return err
	}
	if _, err := next.Write(text); err != nil {
		return err
	}
	if err := copyPermissions(next, path); err != nil {
		return err
	}
	if err := next.Sync(); err != nil {
		return err
	}
	if current, err := textfile.Raw(path); err != nil || !bytes.Equal(current, old) {
		return errors.Join(errChanged, err)
	}
	return os.Rename(next.Name(), path)
}

// copyPermissions copies the mode and owner of a file. If the owner cannot be set, the file must be readable for everyone, so that
// the DNS server keeps its access.
func copyPermissions(next *os.File, path string) error {
	original, err := os.Stat(path)
	if err != nil {
		return err
	}
	if owner, ok := original.Sys().(*syscall.Stat_t); ok {
		err := next.Chown(int(owner.Uid), int(owner.Gid))
		if err != nil {
			const sameUser = -1
			_ = next.Chown(sameUser, int(owner.Gid)) // setting only the group may be permitted
		}
		readableForAll := original.Mode()&0o004 != 0
		if err != nil && !readableForAll {
			return fmt.Errorf("keep the owner of %s: %w; run the webhook as user %d, or make the file readable for everyone", path, err, owner.Uid)
		}
	}
	return next.Chmod(original.Mode().Perm())
}

// lock creates the file or opens the existing one, and locks it. The kernel releases the locks of a process that exits.
func lock(ctx context.Context, path string) (*os.File, error) {
	for {
		f, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE|syscall.O_NOFOLLOW, 0o600)
		if err != nil {
			return nil, err
		}
		err = syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB)
		if err == nil {
			// The previous holder of the lock may have renamed or removed the file since it was opened.
			locked, _ := f.Stat()
			if current, err := os.Lstat(path); err == nil && os.SameFile(locked, current) {
				return f, nil
			}
		}
		_ = f.Close()
		if err != nil && !errors.Is(err, syscall.EWOULDBLOCK) {
			return nil, fmt.Errorf("lock %s: %w", path, err)
		}
		if err := sleep.For(ctx, 5*time.Millisecond); err != nil {
			return nil, err
		}
	}
}
