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

	"github.com/spokedns/spokedns/program/yamltext"
)

// yamlError is a mistake in a text. Lines start at 0; a negative line is unknown.
type yamlError struct {
	line int
	what string
}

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
		line, _ := strconv.Atoi(found[1]) // digits
		key := found[2]
		if slices.Contains([]string{"apiVersion", "kind", "metadata"}, key) {
			return nil, nil, &yamlError{line - 1, key + " is twice in one document: put --- on a line of its own between two objects"}
		}
		warning = &yamlError{line - 1, fmt.Sprintf("%s is twice in one mapping: the last one is used", key)}
	}

	converted, lenientErr := yaml.YAMLToJSON(text)
	if lenientErr == nil {
		return converted, warning, nil
	}
	err = &yamlError{-1, strings.TrimPrefix(lenientErr.Error(), "yaml: ")}
	if found := errorLine.FindStringSubmatch(err.what); found != nil {
		line, _ := strconv.Atoi(found[1]) // digits
		*err = yamlError{line - 1, err.what[len(found[0]):]}
	}
	err.what = yamltext.Explain(err.what)
	if bytes.Contains(text, []byte("{{")) {
		err.what = templateProblem
	}
	return nil, nil, err
}
