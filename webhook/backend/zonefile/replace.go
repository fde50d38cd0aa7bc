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
	"github.com/spokedns/spokedns/internal/textfile"
)

// errChanged reports that another program has changed the file.
var errChanged = errors.New("the zone file was changed meanwhile")

// temporaryName is the name of the file in which the next content of a zone file is written. The file is also the lock for all writers of
// the directory. The name must not contain "db.", because CoreDNS's plugin auto would then load the file.
const temporaryName = ".spokedns"

// rewriteFunc reads a file, and returns the content that it has read and the content that replaces it.
type rewriteFunc func() (oldText, newText []byte, err error)

// replace calls rewrite while it holds the lock, and atomically replaces the file with the result. It returns errChanged if the file has
// changed since rewrite read it. Symbolic links, the mode and the owner are kept.
func replace(ctx context.Context, path string, rewrite rewriteFunc) error {
	path, err := filepath.EvalSymlinks(path)
	if err != nil {
		return err
	}
	temporary, err := lock(ctx, filepath.Join(filepath.Dir(path), temporaryName))
	if err != nil {
		return err
	}
	defer temporary.Close() // also releases the lock
	if err := writeAndRename(temporary, path, rewrite); err != nil {
		return errors.Join(err, os.Remove(temporary.Name()))
	}
	if directory, err := os.Open(filepath.Dir(path)); err == nil { // the file is already replaced; Sync makes this durable
		_ = directory.Sync()
		_ = directory.Close()
	}
	return nil
}

// writeAndRename writes the new content to the temporary file, and moves that file to path.
func writeAndRename(temporary *os.File, path string, rewrite rewriteFunc) error {
	oldText, newText, err := rewrite()
	if err != nil {
		return err
	}
	if err := temporary.Truncate(0); err != nil { // remove the content of an interrupted write
		return err
	}
	if _, err := temporary.Write(newText); err != nil {
		return err
	}
	if err := copyPermissions(temporary, path); err != nil {
		return err
	}
	if err := temporary.Sync(); err != nil {
		return err
	}
	// Other programs, such as editors, do not take the lock.
	if current, err := textfile.Raw(path); err != nil || !bytes.Equal(current, oldText) {
		return errors.Join(errChanged, err)
	}
	return os.Rename(temporary.Name(), path)
}

// copyPermissions copies the mode and owner of a file. If the owner cannot be set, the file must be readable for everyone, so that
// the DNS server keeps its access.
func copyPermissions(temporary *os.File, path string) error {
	original, err := os.Stat(path)
	if err != nil {
		return err
	}
	if owner, ok := original.Sys().(*syscall.Stat_t); ok {
		err := temporary.Chown(int(owner.Uid), int(owner.Gid))
		if err != nil {
			const sameUser = -1
			_ = temporary.Chown(sameUser, int(owner.Gid)) // setting only the group may be permitted
		}
		isReadableForAll := original.Mode()&0o004 != 0
		if err != nil && !isReadableForAll {
			return fmt.Errorf("keep the owner of %s: %w; run the webhook as user %d, or make the file readable for everyone", path, err, owner.Uid)
		}
	}
	return temporary.Chmod(original.Mode().Perm())
}

// lock creates the file or opens the existing one, and locks it. The kernel releases the locks of a process that exits.
func lock(ctx context.Context, path string) (*os.File, error) {
	for {
		f, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE|syscall.O_NOFOLLOW, 0o600)
		if err != nil {
			return nil, err
		}
		err = syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB)
		// The previous holder of the lock may have renamed or removed the file since it was opened.
		if err == nil && isStillAt(f, path) {
			return f, nil
		}
		_ = f.Close()
		isHeldByOther := errors.Is(err, syscall.EWOULDBLOCK)
		if err != nil && !isHeldByOther {
			return nil, fmt.Errorf("lock %s: %w", path, err)
		}
		if err := sleep.For(ctx, 5*time.Millisecond); err != nil {
			return nil, err
		}
	}
}

// isStillAt reports whether path still names the open file.
func isStillAt(f *os.File, path string) bool {
	opened, _ := f.Stat() // after an error, SameFile reports false
	current, err := os.Lstat(path)
	return err == nil && os.SameFile(opened, current)
}
