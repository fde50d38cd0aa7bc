package textfile_test

import (
	"encoding/binary"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"unicode/utf16"

	"github.com/spokedns/spokedns/internal/textfile"
)

func TestRead(t *testing.T) {
	const text = "name: Zürich 🗻\nzones:\n- a.example\n"
	windows := strings.ReplaceAll(text, "\n", "\r\n")
	for name, saved := range map[string]string{
		"unchanged":                    text,
		"CRLF":                         windows,
		"UTF-8 with a byte-order mark": "\uFEFF" + windows,
		"CR":                           strings.ReplaceAll(text, "\n", "\r"),
		"joined files":                 strings.Replace(windows, "zones", "\uFEFFzones", 1),
		"UTF-16, little-endian":        inUTF16(windows, binary.LittleEndian),
		"UTF-16, big-endian":           inUTF16(text, binary.BigEndian),
	} {
		path := filepath.Join(t.TempDir(), "file")
		if err := os.WriteFile(path, []byte(saved), 0o600); err != nil {
			t.Fatal(err)
		}
		if got, err := textfile.Read(path); err != nil || string(got) != text {
			t.Errorf("%s: %q, %v", name, got, err)
		}
	}

	if _, err := textfile.Read("none"); !os.IsNotExist(err) {
		t.Errorf("no file: %v", err)
	}
	if _, err := textfile.Read("/dev/zero"); err == nil || !strings.Contains(err.Error(), "/dev/zero: longer than 16 MiB") {
		t.Errorf("an endless file: %v", err)
	}
}

// Callers recognize other formats and encodings by their bytes.
func TestBytesWithoutAMarkAreKept(t *testing.T) {
	for _, text := range []string{"", "a", "Z\xfcrich\n", "\x1f\x8b\x00"} {
		if got := textfile.Decode([]byte(text)); string(got) != text {
			t.Errorf("%q becomes %q", text, got)
		}
	}
}

// TestPipes checks that pipes of a shell are read, and other pipes are rejected, because they may block.
func TestPipes(t *testing.T) {
	path := filepath.Join(t.TempDir(), "pipe")
	if err := syscall.Mkfifo(path, 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := textfile.Read(path); err == nil || !strings.Contains(err.Error(), "pipe: is a named pipe: must be a plain file") {
		t.Errorf("no writer: %v", err)
	}

	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	if _, err := w.WriteString("text\r\n"); err != nil {
		t.Fatal(err)
	}
	w.Close()
	if text, err := textfile.Read(fmt.Sprintf("/dev/fd/%d", r.Fd())); err != nil || string(text) != "text\n" {
		t.Errorf("pipe of a shell: %q, %v", text, err)
	}
}

func inUTF16(text string, order binary.AppendByteOrder) string {
	var b []byte
	for _, unit := range utf16.Encode([]rune("\uFEFF" + text)) {
		b = order.AppendUint16(b, unit)
	}
	return string(b)
}
