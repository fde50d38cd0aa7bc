package commandline

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"regexp"
	"slices"

	"sigs.k8s.io/yaml"

	"github.com/spokedns/spokedns/internal/shell"
	"github.com/spokedns/spokedns/webhook/config"
	"github.com/spokedns/spokedns/webhook/server/backendkind"
)

// ChartConfig is the configuration file in a pod of the chart.
const ChartConfig = "/etc/spokedns/config.yaml"

var startupChecksum = regexp.MustCompile(`(?m)^# checksum/startup: (\w+)`)

// IsForAnotherPod reports whether the chart has written a configuration for a pod with other zones or backends than this one. That pod only
// replaces this one if they work, which would protect nothing if this pod applied them meanwhile.
func IsForAnotherPod(content []byte) bool {
	own, found := os.Getenv("STARTUP_CHECKSUM"), startupChecksum.FindSubmatch(content)
	return own != "" && found != nil && string(found[1]) != own
}

// isFromChart reports whether the chart has generated a configuration file. That of its Job has no checksum.
func isFromChart(name string, content []byte) bool {
	isInJob := name == ChartConfig && os.Getenv("CHECK_ACCESS") != ""
	return isInJob || startupChecksum.Match(content)
}

// Pod is how a rendered chart starts the webhook.
type Pod struct {
	Name   string // the name of the configuration in messages
	Config []byte
	Args   []string
	Env    map[string]string
}

// InPod returns the configuration that is in effect in a pod, with the flags of this invocation on top.
func (in *Invocation) InPod(pod *Pod) (*config.File, error) {
	command := Command{Name: "spokedns", Flags: &struct{}{}}
	_, parser, err := NewParser(command, io.Discard, io.Discard)
	if err != nil {
		return nil, err
	}
	var fromEnv []string
	for _, flag := range parser.Model.Flags {
		if len(flag.Envs) > 0 && pod.Env[flag.Envs[0]] != "" {
			fromEnv = append(fromEnv, "--"+flag.Name+"="+pod.Env[flag.Envs[0]])
		}
	}
	started, err := Parse(command, slices.Concat(fromEnv, pod.Args), io.Discard, io.Discard)
	if started == nil {
		return nil, fmt.Errorf("the webhook would not start with its flags: %w", cmp.Or(err, errors.New("they only print a text")))
	}
	started.Config = pod.Name
	f, err := started.File(pod.Config)
	if err == nil {
		in.overlay(f)
	}
	return f, err
}

// ChartOf returns the chart that the top-level keys of a file are meant for, or "" if they are no Helm values.
func ChartOf(keys map[string]any) string {
	has := func(key string) bool { return keys[key] != nil }
	switch {
	case has("views"), has("kind"): // a configuration or a manifest
		return ""
	case has("webhook"), has("install"):
		return "spokedns"
	case has("config"), has("zones"), has("customIP"), has("publish"):
		return "webhook"
	}
	return ""
}

// IsHelmValues reports whether a file has the values of a chart.
func IsHelmValues(content []byte) bool {
	var keys map[string]any
	const maxSize = 1 << 20 // Helm stores the values in a Secret
	return len(content) <= maxSize && yaml.Unmarshal(content, &keys) == nil && ChartOf(keys) != ""
}

// RejectHelmValues returns an error if a file has the values of a chart.
func RejectHelmValues(name string, content []byte) error {
	if !IsHelmValues(content) {
		return nil
	}
	return fmt.Errorf("%s: these are Helm values. To preview them, run:\n    spokedns plan --values=%s",
		name, shell.Quote(name))
}

var manifestField = regexp.MustCompile(`(?m)^apiVersion:`)

// decode decodes a configuration file. Its error says so if the file is the input or the output of a chart.
func decode(name string, content []byte) (*config.File, error) {
	decodeFile := config.Decode
	if isFromChart(name, content) {
		decodeFile = config.DecodeFromChart
	}
	f, err := decodeFile(name, content, backendkind.All())
	if err == nil {
		return f, nil
	}
	if manifestField.Match(content) {
		return nil, fmt.Errorf("%s: has Kubernetes manifests, not a configuration of the webhook. For a rendered chart, use "+
			"spokedns plan --like=%s", name, shell.Quote(name))
	}
	return nil, cmp.Or(RejectHelmValues(name, content), err)
}
