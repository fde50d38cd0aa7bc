// Package config implements the webhook's configuration. It decodes a YAML file strictly, and reports all mistakes with field, value, what
// would be valid, and position. It can also create the configuration from a few flags, and reload the file while the program runs.
//
// It does not depend on the backends. The program passes the available kinds.
package config

import (
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/goccy/go-yaml"
	"github.com/goccy/go-yaml/ast"
	"github.com/goccy/go-yaml/token"
	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/internal/setting"
	"github.com/spokedns/spokedns/internal/source"
	"github.com/spokedns/spokedns/internal/yamltext"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/claim/zonesource"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/policy/tree"
)

// maxSize is the maximum size of a configuration file in bytes. A ConfigMap has the same limit.
const maxSize = 1 << 20

// File is the complete configuration.
type File struct {
	Views     []View           `yaml:"views" help:"One entry for each audience: its zones, rules and backend."`
	Targets   tree.Targets     `yaml:"targets" help:"What rules rewrite to, by name."`
	Overrides policy.Overrides `yaml:"overrides" help:"What annotations on an object may decide."`
	Names     policy.Names     `yaml:"names" help:"Who may publish which names, where several teams share zones."`
	Filters   policy.Filters   `yaml:"externalDNSFilters" help:"The filters of external-dns, repeated so that the objects that they exclude have no effect. The chart sets them."`
	Options   `yaml:",inline"`

	// Spelling is how messages name these settings. It is nil if the user wrote all of them in a file.
	Spelling setting.Spelling `yaml:"-"`
	// IsForAnotherPod means that the chart has written the file for a pod with other flags of external-dns, or with other zones.
	IsForAnotherPod bool `yaml:"-"`
}

// View is one audience, with its zones, its rules and the backend for its records.
type View struct {
	policy.View  `yaml:",inline"`
	Selection    `yaml:",inline"`
	ZonesFrom    *zonesource.From         `yaml:"zonesFrom" help:"DNSZone objects that bring more zones to this view, without a restart; {} for all of them."`
	DomainFilter *zonesource.DomainFilter `yaml:"domainFilter" help:"The only names that this view reads and changes; {} for all. Without zones and zonesFrom, the backends route53, azuredns and clouddns find the zones that it selects."`
	Backend      Section                  `yaml:"backend" help:"DNS service that has the zones: one key, the kind of backend, with its settings below."`
}

// Where tells users where the settings of the view are. The chart has the same place for its top-level view.
func (v View) Where() string {
	places := "in the chart: webhook.config.views." + v.Name
	if v.Name == defaultView {
		places += "; without a file: create one with --print-config"
	}
	return "in the view (" + places + ")"
}

// FindsZonesAtService reports whether the view has the zones of its DNS service that DomainFilter selects.
func (v View) FindsZonesAtService() bool {
	_, canFind := v.Backend.Settings.(zoneFinder)
	return canFind && v.DomainFilter != nil && len(v.Zones) == 0 && v.ZonesFrom == nil
}

// NameFilter returns the filter for the names of a valid view, or nil if it has all names of its zones.
func (v View) NameFilter() *endpoint.DomainFilter {
	if v.DomainFilter == nil {
		return nil
	}
	return v.DomainFilter.Names()
}

// Policy returns the part of the configuration that decides what is published.
func (f *File) Policy() policy.Config {
	views := make([]policy.View, len(f.Views))
	for i, v := range f.Views {
		views[i] = v.View
		views[i].HasDefaultAddresses = v.HasDefaultAddresses || f.DependsOnZoneType(v)
	}
	filters := f.Filters
	if len(filters.Namespaces) == 0 && f.ExternalDNS.Namespace != "" {
		filters.Namespaces = []string{f.ExternalDNS.Namespace}
	}
	if len(filters.Sources) == 0 {
		// By default, the sources are those of the configured kinds. A kind that is only watched because another kind depends on it, like
		// the Services of Istio Gateways, is not a source.
		for _, kind := range f.WatchedKinds() {
			filters.Sources = append(filters.Sources, claim.Source(kind))
		}
	}
	return policy.Config{Views: views, Targets: f.Targets, Overrides: f.Overrides, Names: f.Names, Filters: filters, Spelling: f.Spelling}
}

// WatchedKinds returns the kinds of objects to watch: the configured ones, and the claim.OptionalKinds of external-dns's sources. Those
// that Kubernetes.Watched omits are only watched if the permission exists.
func (f *File) WatchedKinds() []string {
	kinds := f.Kubernetes.Watched()
	mayHaveAnySource := len(f.Filters.Sources) == 0 && slices.Contains(f.Kubernetes.Kinds, allKinds)
	for _, kind := range claim.OptionalKinds() {
		isSource := slices.Contains(f.Filters.Sources, claim.Source(kind)) || slices.Contains(f.Kubernetes.OptionalKinds, kind)
		if (isSource || mayHaveAnySource) && !slices.Contains(kinds, kind) {
			kinds = append(kinds, kind)
		}
	}
	return kinds
}

// WatchesAllSources reports whether external-dns is known to read only objects that the webhook watches, too.
func (f *File) WatchesAllSources() bool {
	watched := f.WatchedKinds()
	isUnwatched := func(kind string) bool { return !slices.Contains(watched, kind) }
	for _, name := range f.Filters.Sources {
		if s := source.Named(name); s.Support == source.Unread || slices.ContainsFunc(s.Kinds, isUnwatched) {
			return false
		}
	}
	return len(f.Filters.Sources) > 0 // without sources, it is unknown what external-dns reads
}

// FindsZones reports whether DNSZone objects can add zones to a view.
func (f *File) FindsZones() bool {
	return slices.ContainsFunc(f.Views, func(v View) bool { return v.ZonesFrom != nil })
}

// ZoneViews returns the views in the form that zonesource.Assign requires.
func (f *File) ZoneViews() []zonesource.View {
	out := make([]zonesource.View, len(f.Views))
	for i, v := range f.Views {
		firstWithSameBackend := slices.IndexFunc(f.Views, func(o View) bool { return o.Backend.Equal(v.Backend) })
		out[i] = zonesource.View{Name: v.Name, Zones: v.CanonicalZones(), From: v.ZonesFrom, Backend: firstWithSameBackend}
	}
	return out
}

// Reads returns the labels, annotations and selectors that rules and filters use, sorted, for example "label app". The texts are only for
// comparing two configurations: if they differ, the watched objects must be read again.
func (f *File) Reads() []string {
	var keys []string
	for _, v := range f.Views {
		for _, r := range v.Rules {
			keys = append(keys, readByMatch(r.Match)...)
		}
	}

	selectors := []string{f.Filters.LabelFilter, f.Filters.AnnotationFilter, f.Filters.GatewayLabelFilter}
	if f.Policy().IncludesWithoutAddress() || isAnySet(selectors) {
		keys = append(keys, "filters "+strings.Join(selectors, "\n"))
	}
	slices.Sort(keys)
	return slices.Compact(keys)
}

// readByMatch returns the part of Reads for one rule.
func readByMatch(m policy.Match) (keys []string) {
	for k := range m.Labels {
		keys = append(keys, "label "+k)
	}
	for k := range m.Annotations {
		keys = append(keys, "annotation "+k)
	}
	selectors := []string{m.LabelFilter, m.AnnotationFilter, m.GatewayLabelFilter}
	if isAnySet(selectors) {
		keys = append(keys, "filters "+strings.Join(selectors, "\n"))
	}
	return keys
}

// isAnySet reports whether one of the values is not empty.
func isAnySet(values []string) bool {
	return slices.ContainsFunc(values, func(value string) bool { return value != "" })
}

// Decode decodes and validates a configuration. It returns Mistakes with all unknown settings and invalid values, in which name is the
// name of the file. If src is not valid YAML, that is the only Mistake.
func Decode(name string, src []byte, kinds Kinds) (*File, error) {
	return decodeFile(name, src, kinds, func(*File) []alias { return nil })
}

// decodeFile implements Decode. aliasesOf says how the settings of the file are written in its source.
func decodeFile(name string, src []byte, kinds Kinds, aliasesOf func(*File) []alias) (*File, error) {
	if len(src) > maxSize {
		return nil, fmt.Errorf("%s: %d bytes are too much for a configuration; at most %d are read", name, len(src), maxSize)
	}
	tree, err := parse(src)
	if syntax, ok := errors.AsType[*yaml.SyntaxError](err); ok {
		// The error's own text quotes lines of the file, which can have secrets.
		pos, want := syntax.Token.Position, "not valid YAML: "+syntax.Message
		return nil, Mistakes{{Setting: &setting.Error{Want: want}, File: name, Line: pos.Line, Column: pos.Column}}
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}

	f := &File{}
	setting.Defaults(f)
	d := &decoder{kinds: kinds, anchors: map[string]ast.Node{}, places: map[string]*token.Position{}}
	if tree != nil {
		if _, ok := tree.(ast.MapNode); !ok {
			return nil, fmt.Errorf("%s: must be a mapping that begins with the key views", name)
		}
		ast.Walk(d, tree) // collects the anchors
		d.value("", tree, reflect.ValueOf(f).Elem())
	}
	e := &expansion{file: f, isStated: func(path string) bool { return d.places[path] != nil }, keepAliases: true}
	e.run()
	ofSource := aliasesOf(f)
	f.Spelling = spellingBy(e.aliases, ofSource)
	f.restrictPublicViews()
	if err := d.mistakes(name, e, spellingBy(ofSource)); err != nil {
		return nil, err
	}
	return f, nil
}

// parse returns the only document of a YAML file, or nil if the file is empty.
func parse(src []byte) (ast.Node, error) {
	file, err := yamltext.Parse(src)
	if err != nil {
		return nil, err
	}
	var body ast.Node
	for _, doc := range file.Docs {
		if doc.Body == nil {
			continue
		}
		if body != nil {
			return nil, fmt.Errorf("line %d: a second document begins; there must be only one", startOf(doc.Body).Line)
		}
		body = doc.Body
	}
	return body, nil
}
