package secret

import (
	"fmt"
	"io/fs"
	"os"
	"regexp"
	"strings"

	"github.com/spokedns/spokedns/internal/textfile"
)

var (
	// fileSetting matches the settings with the path of a secret. Users put the secret itself there by mistake.
	fileSetting = regexp.MustCompile(`(?i)(?:` + names + `|key|keytab|credentials)[-_]?file$`)
	// usualPath matches a path that begins at a known folder, or is in lower case and has a folder or an extension.
	usualPath = regexp.MustCompile(`^(?:(?:\.{0,2}|~)/[\pL\d_./@:$() -]*|[a-z\d_.-]+(?:/[a-z\d_./-]+|\.[a-z]+))$`)
)

// isPath reports whether a value is the path of a file, and not its content.
func isPath(value string) bool {
	_, err := os.Stat(value)
	return err == nil || usualPath.MatchString(value)
}

// ReadFile reads a text file with a secret. Its error does not contain a path that may be the secret itself.
func ReadFile(path string) ([]byte, error) {
	content, err := textfile.Read(path)
	if err != nil && !isPath(path) {
		return nil, fmt.Errorf("%w: must be the path of a file, and not its content", fs.ErrNotExist)
	}
	return content, err
}

// Password returns the password of a user, from a file if there is one. Callers read it for each login, so a change needs no restart.
func Password(user, password, file string) (string, error) {
	if file == "" {
		return password, nil
	}
	content, err := ReadFile(file)
	if err != nil {
		return "", fmt.Errorf("read the password of user %s: %w", user, err)
	}
	return strings.TrimRight(string(content), "\r\n"), nil
}
