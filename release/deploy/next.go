package main

import (
	"fmt"
	"io"
	"path/filepath"
	"strings"

	"github.com/spokedns/spokedns/internal/shell"
)

// printNextUpgrade prints the Helm command that applies changed values with the same images. It is meant to run in the checkout.
func (r release) printNextUpgrade(to io.Writer, programs []string, tag string) {
	words := []string{"helm", "upgrade", r.name, filepath.Join("charts", filepath.Base(r.chart)), "--namespace=" + r.namespace}
	if r.context != "" {
		words = append(words, "--kube-context="+r.context)
	}
	words = r.values.after(words...)
	for _, program := range programs {
		for _, key := range tagKeys()[program] {
			if !r.values.tags[key] { // --set-string would override the user's tag
				words = append(words, "--set-string="+key+"="+tag)
			}
		}
	}
	fmt.Fprintf(to, "\nIf new values need no other program, Helm is enough:\n\n    %s\n", commandLine(append(words, "--wait")))
	if r.kubeconfigOfHelm != "" {
		fmt.Fprintln(to, "\nHelm does not find your kubeconfig, so set KUBECONFIG first. That of k3s is /etc/rancher/k3s/k3s.yaml.")
	}
}

// commandLine returns a command for a shell.
func commandLine(words []string) string {
	quoted := make([]string, len(words))
	for i, word := range words {
		quoted[i] = shell.Quote(word)
	}
	return strings.Join(quoted, " ")
}
