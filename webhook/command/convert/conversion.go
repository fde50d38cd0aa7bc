package convert

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/spokedns/spokedns/webhook/config"
	"github.com/spokedns/spokedns/webhook/server/backendkind"
)

// conversion merges several instances of external-dns into the values of one Helm release.
type conversion struct {
	instances  []*instance
	views      []*newView
	givenZones []string          // from --zone
	newSecrets map[string]string // the Secrets that users must create, by setting and value
	values     tree              // the resulting values for the chart webhook
	webhookEnv map[string]corev1.EnvVar
	planFlags  []string // the flags of the new external-dns that the webhook's configuration does not repeat
	release    string   // the version of the new external-dns

	withIdentity []*instance // those whose cloud may grant access to their ServiceAccount

	problems, notes []string
	preparations    []step
}

// instance is one external-dns. Flags and variables are removed when they are converted, so that the rest can be reported.
type instance struct {
	*conversion
	origin
	name      string // the name of the view that replaces the instance
	provider  string
	sources   []string
	account   corev1.ServiceAccount // empty if it cannot be read
	ownership []string              // the values of ownershipFlags
	selection []string              // the flags that select its objects and names
	flags     map[string][]string
	env       []corev1.EnvVar

	// The conversion sets these fields.
	scope            scope
	matches          []tree // the match of each of its rules
	action           tree   // the action of these rules
	identity         string // the cloud identity of its ServiceAccount
	providerSettings tree   // its entry in the chart's providers, without the zones
	hasOwnBackend    bool   // the webhook's container mounts its volumes
	sharesView       bool   // its view also replaces an earlier instance
}

var notInViewName = regexp.MustCompile(`external-?dns|\bdns\b|[^a-z0-9]+`)

func (c *conversion) add(o origin) {
	in := &instance{conversion: c, origin: o}
	in.get("ServiceAccount", in.accountName(), &in.account)
	if len(c.instances) > 0 {
		in.renameCopies(c.instances[0].namespace)
	}
	in.readFlags()
	in.selection = in.selectingFlags()
	in.provider = in.take("provider")
	in.sources = in.takeAll("source")
	in.name = c.viewNameFor(in)
	c.instances = append(c.instances, in)
}

// viewNameFor returns "public" for deployment/external-dns-public, or the provider if nothing is left of the object's name.
// A name that is already in use gets a number.
func (c *conversion) viewNameFor(in *instance) string {
	const maxNameLength = 30
	words := strings.Fields(notInViewName.ReplaceAllString(path.Base(in.object), " "))
	shortened := fmt.Sprintf("%.*s", maxNameLength, strings.Join(words, "-"))
	name := cmp.Or(strings.TrimRight(shortened, "-"), in.provider)
	if slices.ContainsFunc(c.instances, func(other *instance) bool { return other.name == name }) {
		name += fmt.Sprint("-", len(c.instances)+1)
	}
	return name
}

func (c *conversion) convert() {
	c.convertSharedSettings()
	for _, in := range c.instances {
		in.convertDynamoDB()
		for _, v := range in.convertViews() {
			c.addView(v)
		}
		in.convertPod()
		in.convertMonitoring()
	}
	c.allowPrivateAddresses()
	for _, v := range c.views { // by name, so that another values file can change single settings
		c.values.set("config.views."+v.name, v.values())
	}
	c.convertServiceAccount()
	c.convertResources()
	c.checkRegistry()
	c.convertRemainingFlags()
	c.validateConfiguration()
}

func (c *conversion) validateConfiguration() {
	if _, err := c.configuration(); err != nil && len(c.problems) == 0 { // otherwise, it would report the known problems a second time
		c.problems = append(c.problems, "The configuration is invalid. Correct it in the values: "+err.Error())
	}
}

// configuration returns what the webhook makes of the values.
func (c *conversion) configuration() (*config.File, error) {
	file := tree{}
	settings, _ := c.values["config"].(tree)
	maps.Copy(file, settings)
	file["views"] = c.viewList()
	text, err := json.Marshal(file)
	if err != nil {
		return nil, err
	}
	return config.Decode("config", text, backendkind.All())
}

// problem reports what could not be converted.
func (in *instance) problem(format string, args ...any) {
	in.problems = appendNew(in.problems, in.object+": "+fmt.Sprintf(format, args...))
}

// note asks users for a decision. What needs none is left out.
func (in *instance) note(format string, args ...any) {
	in.notes = appendNew(in.notes, in.object+": "+fmt.Sprintf(format, args...))
}

// prepare adds a step before the installation.
func (in *instance) prepare(format string, args ...any) {
	in.prepareWith(step{text: fmt.Sprintf(format, args...)})
}

// prepareWith is prepare for a step that can have commands.
func (in *instance) prepareWith(s step) {
	if !slices.ContainsFunc(in.preparations, func(other step) bool { return other.text == s.text }) {
		in.preparations = append(in.preparations, s)
	}
}
