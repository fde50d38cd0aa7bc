package main

import (
	"path/filepath"
	"strings"
	"text/template"

	"github.com/spokedns/spokedns/e2e/stack"
)

// install contains the first commands of README.md.
const install = `Name servers and all that publishes names, with the images of ` + "`make images`" + `:

  helm dependency build charts/spokedns
  helm install dns charts/spokedns --namespace dns --create-namespace --values charts/spokedns/examples/nothing-yet.yaml --wait

`

// instructions returns the commands to install into an empty cluster, followed by the chart's notes.
func instructions() (string, error) {
	notes, err := template.ParseFiles(filepath.Join(stack.Root(), "charts", "spokedns", "files", "first-name.txt"))
	if err != nil {
		return "", err
	}
	text := strings.Builder{}
	text.WriteString(install)
	err = notes.Option("missingkey=error").Execute(&text, map[string]any{
		"namespace": "dns", "servers": []string{"internal-dns", "public-dns"}, "zone": "example.org",
		"webhook": "deploy/dns-webhook", "annotations": "external-dns.kubernetes.io/",
	})
	return text.String(), err
}
