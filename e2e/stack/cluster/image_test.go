package cluster

import (
	"archive/tar"
	"bytes"
	"debug/elf"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-containerregistry/pkg/name"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/tarball"
	"github.com/google/go-containerregistry/pkg/v1/validate"
)

func TestScratchRejectsInvalidImages(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	file := filepath.Join(dir, "file")
	if err := os.WriteFile(file, []byte("text"), 0o600); err != nil {
		t.Fatal(err)
	}
	dynamic := filepath.Join(dir, "dynamic")
	if err := os.WriteFile(dynamic, elfWithInterpreter(), 0o600); err != nil {
		t.Fatal(err)
	}
	validFiles := map[string]string{"/a": file}
	for name, c := range map[string]struct {
		ref        string
		files      map[string]string
		entrypoint []string
		want       string
	}{
		"no registry":        {"webhook:1", validFiles, []string{"/a"}, "full reference"},
		"no tag":             {"localhost/webhook", validFiles, []string{"/a"}, "full reference"},
		"a port is no tag":   {"localhost:5000/webhook", validFiles, []string{"/a"}, "full reference"},
		"latest":             {"localhost/webhook:latest", validFiles, []string{"/a"}, "full reference"},
		"no entrypoint":      {"localhost/webhook:1", validFiles, nil, "no entrypoint"},
		"missing entrypoint": {"localhost/webhook:1", validFiles, []string{"/b"}, "the entrypoint /b is none of its files"},
		"relative path":      {"localhost/webhook:1", map[string]string{"a": file}, []string{"a"}, "clean absolute path"},
		"path with dots":     {"localhost/webhook:1", map[string]string{"/x/../a": file}, []string{"/x/../a"}, "clean absolute path"},
		"missing file":       {"localhost/webhook:1", map[string]string{"/a": file + "2"}, []string{"/a"}, "no such file"},
		"dynamically linked": {
			"localhost/webhook:1", map[string]string{"/a": dynamic}, []string{"/a"}, "dynamically linked: build it with CGO_ENABLED=0",
		},
	} {
		_, err := Scratch(c.ref, c.files, c.entrypoint, "")
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: got %v, want an error with %q", name, err, c.want)
		}
	}
}

// elfWithInterpreter is the head of a 64-bit little-endian program with one segment, PT_INTERP.
func elfWithInterpreter() []byte {
	const headerSize, segmentSize = 64, 56
	b := make([]byte, headerSize+segmentSize)
	// The offsets are those of Elf64_Ehdr in elf(5).
	copy(b, "\x7fELF\x02\x01\x01")      // magic number, 64 bits, little-endian, version 1
	b[16] = byte(elf.ET_EXEC)           // file type
	b[18] = byte(elf.EM_X86_64)         // machine
	b[20] = byte(elf.EV_CURRENT)        // version
	b[32] = headerSize                  // where the segments are
	b[52] = headerSize                  // size of this header
	b[54] = segmentSize                 // size of a segment's header
	b[56] = 1                           // number of segments
	b[58] = 64                          // size of a section header
	b[headerSize] = byte(elf.PT_INTERP) // type of the segment
	return b
}

func TestImageHoldsItsFiles(t *testing.T) {
	t.Parallel()
	written, content := writtenImage(t)
	ref, err := name.NewTag(written.Ref)
	if err != nil {
		t.Fatal(err)
	}
	open := func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(content)), nil }
	image, err := tarball.Image(open, &ref)
	if err != nil {
		t.Fatal(err)
	}
	if err := validate.Image(image); err != nil {
		t.Error(err)
	}

	config, err := image.ConfigFile()
	if err != nil {
		t.Fatal(err)
	}
	if config.Config.User != "65532:65532" || !cmp.Equal(config.Config.Entrypoint, []string{"/bin/app", "-v"}) {
		t.Errorf("got %+v", config.Config)
	}

	var got []string
	files := tar.NewReader(mutate.Extract(image))
	for {
		header, err := files.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			t.Fatal(err)
		}
		content, err := io.ReadAll(files)
		if err != nil {
			t.Fatal(err)
		}
		got = append(got, fmt.Sprintf("%s %o %d %d %s", header.Name, header.Mode, header.Uid, header.ModTime.Unix(), content))
	}
	// Each entry has a path, a mode, an owner, a modification time and the content.
	want := []string{"bin 555 0 0 ", "bin/app 755 0 0 a program", "etc 555 0 0 ", "etc/app 555 0 0 ", "etc/app/conf 644 0 0 a: b"}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
}

func TestTheSameFilesMakeTheSameImage(t *testing.T) {
	t.Parallel()
	_, first := writtenImage(t)
	_, second := writtenImage(t)
	if !bytes.Equal(first, second) {
		t.Error("two images of the same files differ")
	}
}

// writtenImage makes an image of files that are new each time.
func writtenImage(t *testing.T) (Image, []byte) {
	t.Helper()
	dir := t.TempDir()
	app, conf := filepath.Join(dir, "app"), filepath.Join(dir, "conf")
	arbitraryTime := time.Unix(int64(len(dir)), 0) // must not appear in the image
	err := errors.Join(
		os.WriteFile(app, []byte("a program"), 0o755),
		os.WriteFile(conf, []byte("a: b"), 0o644),
		os.Chtimes(app, time.Now(), arbitraryTime),
	)
	if err != nil {
		t.Fatal(err)
	}
	image, err := Scratch("localhost/app:1", map[string]string{"/etc/app/conf": conf, "/bin/app": app},
		[]string{"/bin/app", "-v"}, "65532:65532")
	if err != nil {
		t.Fatal(err)
	}
	var b bytes.Buffer
	if err := image.Write(&b); err != nil {
		t.Fatal(err)
	}
	return image, b.Bytes()
}
