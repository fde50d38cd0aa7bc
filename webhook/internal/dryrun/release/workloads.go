package release

import (
	"encoding/json"
	"errors"
	"regexp"

	appsv1 "k8s.io/api/apps/v1"

	"github.com/spokedns/spokedns/webhook/internal/dryrun/manifest"
)

var (
	workloadKind    = regexp.MustCompile(`\bkind["']?: *["']?(Deployment|StatefulSet)\b`)
	externalDNSFlag = regexp.MustCompile(`--source\b|EXTERNAL_DNS_SOURCE`)
)

// CheckWorkloads returns an error if a file has a workload that ParseAll would skip as invalid, although it may run external-dns.
func CheckWorkloads(name string, content []byte) error {
	var errs []error
	for _, d := range manifest.Documents(content) {
		isWorkload := workloadKind.MatchString(d.Text)
		hasFlags := externalDNSFlag.MatchString(d.Text)
		problem := manifest.Problem{File: name, Line: d.Line, What: d.Invalid}
		if d.Invalid == "" && isWorkload && hasFlags {
			if err := json.Unmarshal(d.JSON, &appsv1.Deployment{}); err != nil {
				problem.What = "the workload is invalid: " + err.Error()
			}
		}
		mayRunExternalDNS := isWorkload || hasFlags
		if problem.What != "" && mayRunExternalDNS {
			errs = append(errs, problem)
		}
	}
	return errors.Join(errs...)
}
