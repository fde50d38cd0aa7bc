package manifest

import (
	"bytes"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"sigs.k8s.io/yaml"

	"github.com/spokedns/spokedns/internal/yamltext"
)

// yamlError is a mistake in a text. Lines start at 0; a negative line is unknown.
type yamlError struct {
	line int
	what string
}

const unknownLine = -1

var (
	errorLine    = regexp.MustCompile(`^line (\d+): `)
	duplicateKey = regexp.MustCompile(`line (\d+): key "([^"]*)" already set in map`)
)

// toJSON converts a document to JSON. If the document is usable despite a mistake, it also returns a warning.
func toJSON(text []byte) (converted []byte, warning, err *yamlError) {
	if err := checkDocumentSize(text); err != nil {
		return nil, nil, err
	}
	if json.Valid(text) {
		return text, nil, nil
	}

	converted, strictErr := yaml.YAMLToJSONStrict(text)
	if strictErr == nil {
		return converted, nil, nil
	}
	if found := duplicateKey.FindStringSubmatch(strictErr.Error()); found != nil {
		line := lineIndex(found[1])
		key := found[2]
		if slices.Contains([]string{"apiVersion", "kind", "metadata"}, key) {
			return nil, nil, &yamlError{line, key + " is twice in one document: put --- on a line of its own between two objects"}
		}
		warning = &yamlError{line, fmt.Sprintf("%s is twice in one mapping: the last one is used", key)}
	}

	converted, lenientErr := yaml.YAMLToJSON(text)
	if lenientErr == nil {
		return converted, warning, nil
	}
	err = &yamlError{unknownLine, strings.TrimPrefix(lenientErr.Error(), "yaml: ")}
	if found := errorLine.FindStringSubmatch(err.what); found != nil {
		*err = yamlError{lineIndex(found[1]), strings.TrimPrefix(err.what, found[0])}
		if err.what == "did not find expected key" || err.what == "did not find expected '-' indicator" {
			err.line++ // the library counts these lines from 0
		}
	}
	err.what = yamltext.Explain(err.what, text, err.line+1)
	if bytes.Contains(text, []byte("{{")) {
		err.what = templateProblem
	}
	return nil, nil, err
}

// lineIndex converts a line number of the parser, which starts at 1, to that of a yamlError.
func lineIndex(digits string) int {
	number, _ := strconv.Atoi(digits)
	return number - 1
}
