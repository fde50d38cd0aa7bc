package central

import (
	"errors"
	"fmt"
	"io"

	"github.com/goccy/go-yaml"

	"github.com/spokedns/spokedns/internal/secret"
	"github.com/spokedns/spokedns/internal/textfile"
	"github.com/spokedns/spokedns/internal/yamltext"
)

// Config is the file that describes a central DNS.
type Config struct {
	Landscape Landscape `yaml:"landscape"`
	Server    Server    `yaml:"server"`
}

// Parse decodes and validates a Config. Unknown fields are errors.
func Parse(text []byte) (Config, error) {
	c := Config{Landscape: Landscape{Path: "/skydns"}}
	if err := yamltext.Unmarshal(text, &c, yaml.Strict()); err != nil {
		const colored, withSource = false, false // the surrounding lines may contain a password
		return Config{}, errors.New(yaml.FormatError(err, colored, withSource))
	}
	return c, errors.Join(
		prefixErrors("landscape", c.Landscape.Validate()), prefixErrors("server", c.Server.Validate()),
		prefixErrors("server", c.Server.checkOverlap(c.Landscape)),
	)
}

// Load reads and parses the file at path.
func Load(path string) (Config, error) {
	text, err := textfile.Read(path)
	if err != nil {
		return Config{}, err
	}
	c, err := Parse(text)
	if err != nil {
		return Config{}, fmt.Errorf("%s:\n%w", path, err)
	}
	return c, nil
}

// prefixErrors adds the section to the field of each joined error.
func prefixErrors(section string, err error) error {
	joined, ok := err.(interface{ Unwrap() []error })
	if !ok {
		return err
	}
	var errs []error
	for _, e := range joined.Unwrap() {
		errs = append(errs, fmt.Errorf("%s.%w", section, e))
	}
	return errors.Join(errs...)
}

// RunCorefile writes the Corefile for the Config at path. It implements the command central-corefile.
func RunCorefile(path string, w io.Writer) error {
	c, err := Load(path)
	if err != nil {
		return fmt.Errorf("central-corefile: %w", err)
	}
	text, err := Corefile(c.Landscape, c.Server)
	if err != nil {
		return fmt.Errorf("central-corefile: %w", err)
	}
	_, err = io.WriteString(w, text)
	return err
}

// fieldErrors collects errors about invalid fields.
type fieldErrors []error

// add adds an error with the field, its value and what would be valid.
func (e *fieldErrors) add(field, value, valid string) {
	*e = append(*e, fmt.Errorf("%s is %q: must be %s", field, secret.Shown(field, value), valid))
}
