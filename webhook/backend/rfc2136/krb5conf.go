package rfc2136

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/jcmturner/gokrb5/v8/config"

	"github.com/spokedns/spokedns/internal/setting"
	"github.com/spokedns/spokedns/internal/textfile"
	"github.com/spokedns/spokedns/webhook/backend/rfc2136/internal/gss"
)

// maxConfSize is the maximum size of krb5.conf in bytes.
const maxConfSize = 1 << 20

// conf reads the relevant settings of krb5.conf. KDCs are queried over TCP, like the DNS servers.
func (g GSSTSIG) conf() (*config.Config, error) {
	path := cmp.Or(g.ConfigFile, strings.TrimPrefix(os.Getenv("KRB5_CONFIG"), "FILE:"))
	invalid := func(err error) error {
		return &setting.Error{Field: "configFile", Value: path, Want: "must be a readable krb5.conf: " + err.Error()}
	}
	parsed, err := loadKrb5Conf(path)
	if err != nil {
		return nil, invalid(err)
	}
	conf, err := config.NewFromString(parsed.libDefaults())
	if err != nil {
		return nil, invalid(err)
	}

	for realm, kdcs := range parsed.kdcs {
		conf.Realms = append(conf.Realms, config.Realm{Realm: realm, KDC: kdcs})
	}
	conf.LibDefaults.DefaultRealm = parsed.realm
	if len(conf.LibDefaults.DefaultTktEnctypeIDs) == 0 { // the file only has types that this library does not support
		conf.LibDefaults.DefaultTktEnctypeIDs = gss.SignTypes()
	}
	conf.LibDefaults.DNSLookupKDC = true    // for realms without a KDC in the file
	conf.LibDefaults.UDPPreferenceLimit = 1 // 1 means that only TCP is used
	conf.LibDefaults.DefaultTGSEnctypeIDs = gss.SignTypes()
	return conf, nil
}

// loadKrb5Conf parses a file with its includes. Without a path, it parses the default file, which is optional.
func loadKrb5Conf(path string) (*krb5Conf, error) {
	text, err := readConf(cmp.Or(path, "/etc/krb5.conf"))
	lacksDefaultFile := path == "" && errors.Is(err, os.ErrNotExist)
	if err != nil && !lacksDefaultFile {
		return nil, err
	}
	parsed := &krb5Conf{kdcs: map[string][]string{}}
	return parsed, parsed.read(text, readIncludes)
}

func readConf(path string) (string, error) {
	text, err := textfile.Read(path)
	if len(text) > maxConfSize {
		err = fmt.Errorf("%s: longer than %d MiB", path, maxConfSize>>20)
	}
	return string(text), err
}

// readIncludes returns the contents of included files. Missing files and directories are ignored, because the file may be from another
// machine.
func readIncludes(directive, path string) []string {
	paths := []string{path}
	if directive == "includedir" {
		paths = nil
		entries, _ := os.ReadDir(path)
		for _, e := range entries {
			if isPartOfConf(e.Name()) {
				paths = append(paths, filepath.Join(path, e.Name()))
			}
		}
	}
	var texts []string
	for _, path := range paths {
		if text, err := readConf(path); err == nil {
			texts = append(texts, text)
		}
	}
	return texts
}

// isPartOfConf reports whether a file of an included directory is used, in contrast to backups of editors and packages.
func isPartOfConf(name string) bool {
	if strings.HasSuffix(name, ".conf") {
		return name[0] != '.'
	}
	invalid := func(c rune) bool {
		isUpper := 'A' <= c && c <= 'Z'
		return !isHostCharacter(c) && !isUpper && c != '_'
	}
	return !strings.ContainsFunc(name, invalid)
}

// krb5Conf contains the settings of a krb5.conf that are needed for a login. Its other settings differ between implementations and are
// not parsed.
type krb5Conf struct {
	realm, skew, types string              // default_realm, clockskew and default_tkt_enctypes
	kdcs               map[string][]string // by realm, each as host:port
}

// libDefaults returns a krb5.conf with only the maximum clock skew and the encryption types.
func (k *krb5Conf) libDefaults() string {
	text := "[libdefaults]\n"
	if k.skew != "" {
		text += "clockskew = " + k.skew + "\n"
	}
	if k.types != "" {
		text += "default_tkt_enctypes = " + k.types + "\n"
	}
	return text
}

var errBraces = errors.New("its braces do not match")

// read adds the settings of a text. If a setting occurs twice, the first value is used.
func (k *krb5Conf) read(text string, include func(directive, path string) []string) error {
	section := []string{""} // the section and its open blocks, such as {"realms", "EXAMPLE.ORG"}; "" before the first section
	previous := ""          // the name of the last line that had one
	for line := range strings.Lines(text) {
		name, value := splitConfLine(line)
		directive, path, _ := strings.Cut(name, " ")
		inBlock := len(section) > 1
		isInclude := directive == "include" || directive == "includedir"

		switch {
		case strings.HasPrefix(name, "["):
			if inBlock {
				return errBraces
			}
			section = []string{strings.Trim(name, "[]*")}
		case strings.HasPrefix(name, "}"):
			if !inBlock {
				return errBraces
			}
			section = section[:len(section)-1]
		case value == "{": // EXAMPLE.ORG = {
			section = append(section, name)
		case name == "{": // the brace is on its own line, below "EXAMPLE.ORG ="
			section = append(section, previous)
		case include != nil && isInclude:
			for _, text := range include(directive, strings.TrimSpace(path)) {
				if err := k.read(text, nil); err != nil { // an included file cannot include others
					return fmt.Errorf("%s: %w", name, err)
				}
			}
		case value != "":
			k.set(section, name, value)
		}
		previous = cmp.Or(name, previous)
	}
	if len(section) > 1 {
		return errBraces
	}
	return nil
}

// splitConfLine splits "name = value # comment". A line without "=" has only a name.
func splitConfLine(line string) (name, value string) {
	if comment := strings.IndexAny(line, "#;"); comment >= 0 {
		line = line[:comment]
	}
	name, value, _ = strings.Cut(line, "=")
	name = strings.TrimSpace(name)
	value = strings.Trim(value, "\" \t\r\n")
	return name, value
}

// set stores a setting if it is needed for a login.
func (k *krb5Conf) set(section []string, name, value string) {
	inRealm := len(section) == 2 && section[0] == "realms"
	inLibDefaults := len(section) == 1 && section[0] == "libdefaults"
	switch {
	case inRealm && name == "kdc":
		realm := section[1]
		k.kdcs[realm] = append(k.kdcs[realm], withPort(value))
	case !inLibDefaults:
		return
	case name == "default_realm":
		k.realm = cmp.Or(k.realm, value)
	case name == "clockskew":
		k.skew = cmp.Or(k.skew, value)
	case name == "default_tkt_enctypes":
		k.types = cmp.Or(k.types, value)
	}
}
