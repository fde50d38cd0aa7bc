package manifest

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/internal/shell"
)

// stdin is the name of the standard input in problems.
const stdin = "stdin"

// wholeFile is the line of a problem that is not in a particular line.
const wholeFile = 0

// Whether the user has specified a file itself, or only its folder.
const (
	namedByUser   = true
	foundInFolder = false
)

// readPath reads a file, a folder or the standard input. It warns if the input is empty, because the program that wrote it may have failed.
// An empty folder causes no warning if manifests were read before, because its files may have been deleted since.
func (r *reader) readPath(path string) {
	countBefore := r.objects.Count + len(r.problems)
	skippedBefore := len(r.objects.Skipped)
	info, err := os.Stat(path)
	switch {
	case path == "-":
		path = cmp.Or(r.StdinName, stdin)
		r.readText(path, r.Stdin, namedByUser)
	case err == nil && info.IsDir():
		r.readFolder(path)
	default:
		r.readFile(path, namedByUser)
	}

	hasContent := r.objects.Count+len(r.problems) > countBefore
	emptied := err == nil && info.IsDir() && r.Previous != nil
	switch {
	case hasContent || emptied:
		return
	case len(r.objects.Skipped) > skippedBefore:
		r.addProblem(path, wholeFile, "contains no Kubernetes manifests, only other files such as %s", r.objects.Skipped[skippedBefore])
	default:
		r.objects.Warnings = append(r.objects.Warnings, Problem{
			File: path, What: "contains no Kubernetes manifests. An empty input may also be the result of a failed helm template",
		})
	}
}

// readFolder reads the manifests in a folder and its subfolders. The folder may also contain other files.
func (r *reader) readFolder(path string) {
	_ = fs.WalkDir(os.DirFS(path), ".", func(name string, entry fs.DirEntry, err error) error { // all errors are reported as problems
		file := filepath.Join(path, name)
		switch {
		case err != nil:
			r.addProblem(file, wholeFile, "%s", reason(err))
		case name != "." && strings.HasPrefix(entry.Name(), "."):
			if entry.IsDir() {
				return fs.SkipDir
			}
		case file == r.Exclude:
			return nil
		case entry.IsDir():
			if _, err := os.Stat(filepath.Join(file, "Chart.yaml")); err == nil {
				r.addProblem(file, wholeFile, "a Helm chart: use its rendered manifests: helm template %s | spokedns plan --file=-", shell.Quote(file))
				return fs.SkipDir
			}
		case isManifest(name):
			if info, err := os.Stat(file); err == nil && !info.Mode().IsRegular() { // reading a pipe could block
				r.addSkipped(file)
				return nil
			}
			r.readFile(file, foundInFolder)
		}
		return nil
	})
}

func (r *reader) readFile(path string, named bool) {
	file, err := os.Open(path)
	if err != nil {
		r.addProblem(path, wholeFile, "%s", reason(err))
		return
	}
	defer file.Close()
	r.readText(path, file, named)
}

func (r *reader) readText(name string, from io.Reader, named bool) {
	text, err := ReadAll(from)
	switch {
	case errors.Is(err, errNoManifests) && !named:
		r.addSkipped(name)
	case err != nil:
		r.addProblem(name, wholeFile, "%s", err)
	default:
		for _, d := range documents(text) {
			r.readDocument(position{name, d.line, named}, d.text)
		}
	}
}

// isManifest checks the name of a file. Names that begin with a dot are usually temporary files of an editor.
func isManifest(file string) bool {
	return !strings.HasPrefix(filepath.Base(file), ".") && slices.Contains([]string{".yaml", ".yml", ".json"}, filepath.Ext(file))
}

// reason returns the error without the path, which a Problem already has.
func reason(err error) string {
	if pathError, ok := errors.AsType[*fs.PathError](err); ok {
		err = pathError.Err
	}
	return fmt.Sprintf("cannot be read: %s", err)
}

func (r *reader) addSkipped(file string) {
	if !slices.Contains(r.objects.Skipped, file) {
		r.objects.Skipped = append(r.objects.Skipped, file)
	}
}

func (r *reader) addProblem(file string, line int, format string, values ...any) {
	r.problems = append(r.problems, Problem{File: file, Line: line, What: fmt.Sprintf(format, values...)})
}

// ReadFile returns the text of a file that may have manifests.
func ReadFile(path string) ([]byte, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	return ReadAll(file)
}
