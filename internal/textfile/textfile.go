// Package textfile reads text files with a size limit, and converts Windows line ends, byte-order marks and UTF-16.
package textfile

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"strings"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// maxSize is the size limit in bytes. A ConfigMap or Secret has at most 1 MiB.
const maxSize = 16 << 20

// ErrUnfit is wrapped by errors about files that exist, but are not read because of their type or size.
var ErrUnfit = errors.New("must be a plain file of at most 16 MiB")

// Read returns a file as UTF-8, with Unix line ends.
func Read(path string) ([]byte, error) {
	content, err := Raw(path)
	return Decode(content), err
}

// Raw returns the unchanged content of a file.
func Raw(path string) ([]byte, error) {
	if info, err := os.Stat(path); err == nil && info.Mode()&fs.ModeNamedPipe != 0 && !isShellPipe(path) {
		return nil, fmt.Errorf("%s: is a named pipe: %w", path, ErrUnfit)
	}
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	var content bytes.Buffer
	if info, err := file.Stat(); err == nil { // zone files are read often, and growing would copy them several times
		content.Grow(int(min(info.Size(), maxSize)) + bytes.MinRead)
	}
	_, err = content.ReadFrom(io.LimitReader(file, maxSize+1))
	if content.Len() > maxSize {
		return nil, fmt.Errorf("%s: longer than %d MiB: %w", path, maxSize>>20, ErrUnfit)
	}
	return content.Bytes(), err
}

// isShellPipe reports whether the file is a pipe from a shell, such as <(command) or /dev/stdin. Other pipes may have no
// writer and block.
func isShellPipe(path string) bool {
	return strings.HasPrefix(path, "/dev/") || strings.HasPrefix(path, "/proc/")
}

// Decode converts a text to UTF-8 with Unix line ends. A text without a byte-order mark must be UTF-8 already.
// As in YAML, a carriage return also ends a line, and joined files may have further marks.
func Decode(text []byte) []byte {
	text, _, _ = transform.Bytes(unicode.BOMOverride(transform.Nop), text) // it replaces invalid UTF-16, and so never fails
	return []byte(strings.NewReplacer("\r\n", "\n", "\r", "\n", "\uFEFF", "").Replace(string(text)))
}
