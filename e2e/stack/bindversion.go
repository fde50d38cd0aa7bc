package stack

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// BINDVersion is an installed version of BIND. The zero value is the system's version.
type BINDVersion struct {
	Name string // "9.20"
	dir  string // directory of its programs; empty for the system's version
}

// BINDVersions returns the versions to test: the system's version, and 9.20 if the system's is older. On newer systems, no older version is
// available.
func BINDVersions(ctx context.Context) ([]BINDVersion, error) {
	program, err := BINDVersion{}.Program("named")
	if err != nil {
		return nil, err
	}
	out, err := exec.CommandContext(ctx, program, "-v").Output()
	if err != nil {
		return nil, fmt.Errorf("%s -v: %w", program, err)
	}
	var major, minor int
	if _, err := fmt.Sscanf(string(out), "BIND %d.%d", &major, &minor); err != nil {
		return nil, fmt.Errorf("%s -v says %q: %w", program, out, err)
	}
	versions := []BINDVersion{{Name: fmt.Sprintf("%d.%d", major, minor)}}
	if major == 9 && minor < 20 {
		versions = append(versions, BINDVersion{Name: "9.20", dir: filepath.Join(Root(), ".tools", "bind-9.20")})
	}
	return versions, nil
}

// OnEachBIND runs a test once on every version.
func OnEachBIND(t *testing.T, test func(*testing.T, BINDVersion)) {
	t.Helper()
	versions, err := BINDVersions(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	for _, v := range versions {
		t.Run("BIND "+v.Name, func(t *testing.T) { test(t, v) })
	}
}

// Files returns the files for a minimal image: named, the tools that the nameserver chart expects, and their libraries. It maps paths in
// the image to paths on this machine. All programs are in the image's root directory.
func (v BINDVersion) Files(ctx context.Context) (map[string]string, error) {
	files := map[string]string{}
	for name, debianPackage := range map[string]string{
		"named": "bind9", "rndc": "bind9-utils", "sh": "dash",
		"sleep": "coreutils", "head": "coreutils", "base64": "coreutils", "cat": "coreutils",
	} {
		program, libraryDirs, err := v.locate(name, debianPackage)
		if err != nil {
			return nil, err
		}
		files["/"+name] = program
		if err := addLibraries(ctx, files, program, libraryDirs); err != nil {
			return nil, err
		}
	}
	return files, nil
}

// locate returns this version's own program and the directories of its libraries. If the version has no such program, it returns the
// system's, which needs no additional directories.
func (v BINDVersion) locate(name, debianPackage string) (program string, libraryDirs []string, err error) {
	program = filepath.Join(v.dir, "usr", "sbin", name)
	_, err = os.Stat(program)
	hasOwnProgram := v.dir != "" && err == nil
	if !hasOwnProgram {
		program, err = System(name, debianPackage)
		return program, nil, err
	}
	libraryDirs, err = filepath.Glob(filepath.Join(v.dir, "usr", "lib", "*-linux-*"))
	return program, libraryDirs, err
}

// SystemFiles returns a program of a Debian package and its libraries, by their paths in an image.
func SystemFiles(ctx context.Context, name, debianPackage string) (map[string]string, error) {
	program, err := System(name, debianPackage)
	if err != nil {
		return nil, err
	}
	files := map[string]string{"/" + name: program}
	return files, addLibraries(ctx, files, program, nil)
}

// addLibraries adds a program's shared libraries and its loader to the files of an image.
func addLibraries(ctx context.Context, files map[string]string, program string, libraryDirs []string) error {
	cmd := exec.CommandContext(ctx, "ldd", program)
	cmd.Env = append(os.Environ(), "LD_LIBRARY_PATH="+strings.Join(libraryDirs, ":"))
	out, err := cmd.Output()
	if err != nil {
		return fmt.Errorf("ldd %s: %w", program, err)
	}
	for line := range strings.Lines(string(out)) {
		words := strings.Fields(line)
		switch {
		case len(words) > 2 && words[1] == "=>": // name => path (address)
			library, path := words[0], words[2]
			files["/lib/"+library] = path
		case strings.HasPrefix(words[0], "/"): // the loader
			files[words[0]] = words[0]
		}
	}
	return nil
}

// Program is the path of named or named-checkconf.
func (v BINDVersion) Program(name string) (string, error) {
	if v.dir == "" {
		return System(name, "bind9")
	}
	path := filepath.Join(v.dir, name)
	if _, err := os.Stat(path); err != nil {
		return "", fmt.Errorf("%s of BIND %s is missing: run `make packages`: %w", name, v.Name, err)
	}
	return path, nil
}
