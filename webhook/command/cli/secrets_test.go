package cli

import (
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/alecthomas/kong"
	"github.com/goccy/go-yaml"

	"github.com/spokedns/spokedns/internal/sampletest"
	"github.com/spokedns/spokedns/internal/secret"
	"github.com/spokedns/spokedns/webhook/config"
	"github.com/spokedns/spokedns/webhook/server/backendkind"
	"github.com/spokedns/spokedns/webhook/server/commandline"
)

const (
	secretValue = "hush-hush"
	secretURL   = "https://user:" + secretValue + "@dns.example.org"
)

// knownSecrets is the least number of secret settings. If a test finds fewer, its search is broken.
const knownSecrets = 9

// textSetting is a setting of the file that is given as text.
type textSetting struct {
	path   []string // keys; "[]" is an element of a list
	secret bool
}

// textSettings returns all text settings, including those of the backends.
func textSettings(t reflect.Type, path ...string) []textSetting {
	below := func(key string) []string { return append(slices.Clone(path), key) }
	switch {
	case t == reflect.TypeFor[config.Section]():
		var out []textSetting
		for kind, newSettings := range backendkind.All() {
			out = append(out, textSettings(reflect.TypeOf(newSettings()).Elem(), below(kind)...)...)
		}
		return out
	case t.Kind() == reflect.Pointer:
		return textSettings(t.Elem(), path...)
	case t.Kind() == reflect.Slice:
		return textSettings(t.Elem(), below("[]")...)
	case t.Kind() == reflect.Map:
		return textSettings(t.Elem(), below("any")...)
	case t.Kind() == reflect.String:
		return []textSetting{{path, secret.Named(path[len(path)-1])}}
	case t.Kind() != reflect.Struct:
		return nil
	}
	var out []textSetting
	for _, f := range config.Fields(t) {
		out = append(out, textSettings(f.Type, below(f.Name)...)...)
	}
	return out
}

// configWith returns a configuration with value at path. Unknown settings before and after it cause errors right beside the value.
func configWith(t *testing.T, path []string, value any) string {
	t.Helper()
	// The value is wrapped from the innermost key outwards.
	for i, key := range slices.Backward(path) {
		if key == "[]" {
			value = []any{value}
			continue
		}
		item := yaml.MapItem{Key: key, Value: value}
		value = yaml.MapSlice{item}
		if i == len(path)-1 {
			value = yaml.MapSlice{{Key: "colour", Value: "red"}, item, {Key: "shade", Value: "dark"}}
		}
	}
	text, err := yaml.Marshal(value)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// wantNoSecret fails the test if the output or the error contains the secret.
func wantNoSecret(t *testing.T, what string, args ...string) {
	t.Helper()
	output, err := runCommand(t, args...)
	if err != nil {
		output += config.Explain(err) + err.Error()
	}
	if strings.Contains(output, secretValue) {
		t.Errorf("%s is shown:\n%s", what, output)
	}
}

// configsWithSecret returns configurations with the secret at path, and with typical mistakes around it, by the name of the variant.
func configsWithSecret(t *testing.T, path []string) map[string]string {
	t.Helper()
	parent, key := path[:len(path)-1], path[len(path)-1]
	valid := configWith(t, path, secretValue)
	configs := map[string]string{
		"valid":         valid,
		"list":          configWith(t, path, []string{secretValue}),
		"mapping":       configWith(t, path, map[string]string{"name": secretValue}),
		"section":       configWith(t, parent, secretValue),
		"block":         configWith(t, path, "one\n"+secretValue+"\n"),
		"no YAML":       valid + "\t}",
		"two colons":    strings.Replace(valid, secretValue, secretValue+": x", 1),
		"commented out": strings.Replace(valid, key+":", "#"+key+":", 1),
	}
	for _, misspelled := range []string{key[1:], key[:len(key)-1], strings.ToUpper(key), "pw"} {
		configs[misspelled] = configWith(t, append(slices.Clone(parent), misspelled), secretValue)
	}
	return configs
}

// Every setting is tried with a URL that contains a password, and the secret settings also with a plain secret.
// With -short, only a sample of the settings that are not secret is tried.
func TestNoSecretOfAFileIsShown(t *testing.T) {
	secrets := 0
	for i, s := range textSettings(reflect.TypeFor[config.File]()) {
		if !s.secret && i%sampletest.Stride() != 0 {
			continue
		}
		what := strings.Join(s.path, ".")
		configs := map[string]string{"URL": configWith(t, s.path, secretURL)}
		if s.secret {
			secrets++
			maps.Copy(configs, configsWithSecret(t, s.path))
		}
		for variant, text := range configs {
			wantNoSecret(t, what+", "+variant+",", "--check", "--config="+configFile(t, text))
		}
	}
	if secrets < knownSecrets {
		t.Errorf("%d secrets were found among the settings", secrets)
	}
}

// With -short, only a sample of the flags that are not secret is tried.
func TestNoSecretOfAFlagOrVariableIsShown(t *testing.T) {
	_, p, err := commandline.NewParser(serving(testVersion, &serveFlags{}), nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	secrets := 0
	for i, flag := range p.Model.Flags {
		name, value := "--"+flag.Name, secretURL
		if !secret.Named(name) && i%sampletest.Stride() != 0 {
			continue
		}
		spellings := [][]string{{name + "=" + value}}
		if secret.Named(name) {
			secrets++
			value = secretValue
			spellings = [][]string{
				{name + "=" + value},
				{name, value},
				{name, "-" + value},                // the secret looks like a flag
				{name, "two", value},               // the secret has a space, and no quotes
				{name[:len(name)-1] + "=" + value}, // the flag is misspelled
			}
		}
		kind, _, _ := strings.Cut(flag.Name, "-") // the flags of a backend begin with its kind
		args := []string{"--print-config", "--zone=example.org", "--backend=" + kind}
		for _, given := range spellings {
			wantNoSecret(t, fmt.Sprint(given), append(slices.Clone(args), given...)...)
		}
		for _, variable := range variables(flag) {
			t.Run(variable, func(t *testing.T) {
				t.Setenv(variable, value)
				wantNoSecret(t, variable, args...)
			})
		}
	}
	if secrets < knownSecrets {
		t.Errorf("%d secrets were found among the flags", secrets)
	}
}

// variables returns the environment variables of a flag. The tag env:"-" means that it has none.
func variables(flag *kong.Flag) []string {
	return slices.DeleteFunc(slices.Clone(flag.Envs), func(name string) bool { return name == "" || name == "-" })
}

func TestNoSecretIsLogged(t *testing.T) {
	other := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusUnauthorized) }))
	defer other.Close()
	const text = "views: [{name: a, zones: [example.org], backend: {chain: {url: %s, username: u, password: " + secretValue + "}}}]\n"
	path := configFile(t, fmt.Sprintf(text, other.URL))
	r := start(t, "--config="+path, "--no-kubernetes", "--log-level=debug")
	replace(t, path, strings.Replace(fmt.Sprintf(text, other.URL), "password", "pasword", 1))
	eventually(t, "the misspelt key is refused", func() bool {
		return strings.Contains(r.log.String(), "pasword: unknown setting; did you mean password?")
	})
	replace(t, path, fmt.Sprintf(text, secretURL))
	eventually(t, "the URL is refused", func() bool { return strings.Contains(r.log.String(), "must not contain a user or password") })
	if err := r.stop(t); err != nil {
		t.Error(err)
	}
	if strings.Contains(r.log.String(), secretValue) {
		t.Errorf("the secret is shown:\n%s", r.log)
	}
}
