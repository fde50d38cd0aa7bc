package release

import (
	"encoding/json"
	"errors"
	"regexp"

	appsv1 "k8s.io/api/apps/v1"

	"github.com/spokedns/spokedns/webhook/dryrun/manifest"
)

var (
	workloadKind    = regexp.MustCompile(`\bkind["']?: *["']?(Deployment|StatefulSet)\b`)
	externalDNSFlag = regexp.MustCompile(`--source\b|EXTERNAL_DNS_SOURCE`)
)

// CheckWorkloads returns an error if a file has a workload that ParseAll would skip as invalid, although it may run external-dns.
func CheckWorkloads(name string, content []byte) error {
	var errs []error
	for _, d := range manifest.Documents(content) {
		if mistake := workloadMistake(d); mistake != "" {
			errs = append(errs, manifest.Problem{File: name, Line: d.Line, What: mistake})
		}
	}
	return errors.Join(errs...)
}

// workloadMistake returns why a document that may run external-dns is invalid. It returns "" for valid and for unrelated documents.
func workloadMistake(d manifest.Document) string {
	isWorkload := workloadKind.MatchString(d.Text)
	hasFlags := externalDNSFlag.MatchString(d.Text)
	if !isWorkload && !hasFlags {
		return ""
	}
	if syntaxError := d.Invalid; syntaxError != "" {
		return syntaxError
	}
	if isWorkload && hasFlags {
		if err := json.Unmarshal(d.JSON, &appsv1.Deployment{}); err != nil { // a StatefulSet has the same pod template
			return "the workload is invalid: " + err.Error()
		}
	}
	return ""
}
