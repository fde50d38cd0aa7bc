// Package commandline reads the configuration of the webhook from flags, environment variables and a file, for all of its commands.
package commandline

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/alecthomas/kong"
	"k8s.io/client-go/rest"

	"github.com/spokedns/spokedns/internal/kubectl"
	"github.com/spokedns/spokedns/internal/program"
	"github.com/spokedns/spokedns/internal/setting"
	"github.com/spokedns/spokedns/internal/textfile"
	"github.com/spokedns/spokedns/webhook/config"
	"github.com/spokedns/spokedns/webhook/server/backendkind"
	"github.com/spokedns/spokedns/webhook/status/finding"
	"github.com/spokedns/spokedns/webhook/view/immediate"
)

// Flags are the flags of every command. The environment variable of a flag is its name in upper case: LOG_LEVEL for --log-level.
type Flags struct {
	Config  string           `placeholder:"FILE" group:"Configuration" help:"Configuration file in YAML. Changes are applied without a restart. An invalid file is reported and not applied."`
	Version kong.VersionFlag `group:"Configuration" env:"-" help:"Print the version and exit."`

	// Classic are the flags that replace a configuration file, such as --zone and --backend. This is called file-less mode.
	Classic config.Classic `embed:"" group:"Without a file"`

	// kong would validate these too early: before the file is read, and for backends that are not used. So NewParser embeds them.
	Options  config.Options    `kong:"-"`
	Backends backendkind.Flags `kong:"-"`
}

// Invocation is a parsed command line.
type Invocation struct {
	Flags
	ProgramVersion string

	given map[any]string // address of each field that was set → its flag or variable

	OfExternalDNS   finding.Flags   // what the flags of external-dns select; nil if they are unknown
	ReadExternalDNS ReadExternalDNS // nil outside a pod, and for commands
}

// ReadExternalDNS reads the version and the flags of the external-dns beside the webhook.
type ReadExternalDNS func(context.Context, *rest.Config) (Predict, error)

// Predict returns what an external-dns publishes beside a webhook with a configuration.
type Predict func(*config.File) immediate.Prediction

// Command is a command of the program. Its help shows its own flags before those of the configuration.
type Command struct {
	Name, About string
	Flags       any
	Arguments   any    // a struct with the positional arguments; nil for none
	Version     string // of this program
}

// ExitStatus is an error that ends the program with this status, and without a message.
type ExitStatus int

func (s ExitStatus) Error() string { return fmt.Sprintf("exit status %d", int(s)) }

// Parse reads flags and environment. It returns nil after printing the help or the version.
func Parse(c Command, args []string, stdout, stderr io.Writer) (*Invocation, error) {
	in, p, err := NewParser(c, stdout, stderr)
	if err != nil {
		return nil, err
	}
	for _, f := range p.Model.Flags {
		f.Hidden = f.Hidden || !c.shows(f)
		if f.Name == "config" && !c.isServer() { // the rest of its help is about the server
			f.Help = "Configuration file in YAML."
		}
	}
	if c.isServer() {
		if args, err = selectHelp(p.Model, args); err != nil {
			return nil, err
		}
	}
	ctx, err := p.Parse(args)
	if err != nil || ctx == nil { // ctx is nil after the help or the version
		return nil, err
	}
	for _, flag := range ctx.Model.Flags {
		if source := givenBy(ctx, flag); source != "" {
			in.given[flag.Target.Addr().Interface()] = source
		}
	}
	return in, nil
}

// NewParser returns a parser of a command's flags, and the invocation that it fills.
func NewParser(c Command, stdout, stderr io.Writer) (*Invocation, *program.Parser, error) {
	in := &Invocation{ProgramVersion: c.Version, given: map[any]string{}}
	p, err := program.Flags{Name: c.Name, About: c.About, Version: c.Version, Stdout: stdout, Stderr: stderr}.Parser(&in.Flags,
		kong.Vars{"backends": backendkind.All().String()},
		kong.Embed(c.Flags),
		kong.Embed(&in.Options),
		kong.Embed(&in.Backends),
	)
	if err != nil {
		return nil, nil, err
	}
	if c.Arguments != nil { // kong.Embed ignores positional arguments
		arguments, err := kong.New(c.Arguments)
		if err != nil {
			return nil, nil, err
		}
		p.Model.Positional = arguments.Model.Positional
	}
	p.Model.HelpFlag.Group = &kong.Group{Key: "Configuration", Title: "Configuration"}
	rank := func(f *kong.Flag) int {
		switch f.Group.Key {
		case "Command":
			return 0
		case "Configuration":
			return 1
		}
		return 2
	}
	slices.SortStableFunc(p.Model.Flags, func(a, b *kong.Flag) int { return cmp.Compare(rank(a), rank(b)) })
	return in, p, nil
}

// isServer reports whether the command is the webhook itself, instead of a subcommand.
func (c Command) isServer() bool { return c.Name == "spokedns" }

// shows reports whether the help contains a flag. The help of a command only has its own flags, and those that select its cluster.
func (c Command) shows(f *kong.Flag) bool {
	selectsCluster := (f.Name == "kubeconfig" || f.Name == "context") && c.Name != "spokedns demo"
	return c.isServer() || f.Group.Key == "Command" || f.Group.Key == "Configuration" || selectsCluster
}

// givenBy returns the flag or environment variable that set a value; "" if none did.
func givenBy(ctx *kong.Context, flag *kong.Flag) string {
	for _, p := range ctx.Path {
		if p.Flag == flag {
			return "--" + flag.Name
		}
	}
	if len(flag.Tag.Envs) > 0 { // package program leaves only the variables that are set in this list
		return flag.Tag.Envs[0]
	}
	return ""
}

// Configuration reads the file, if there is one, and returns the configuration in effect.
func (in *Invocation) Configuration() (*config.File, error) {
	content, err := in.Read()
	if err != nil {
		return nil, err
	}
	return in.File(content)
}

// HasFlag reports whether the command line has a flag, such as "--namespace", in its long or short form.
func (in *Invocation) HasFlag(flag string) bool {
	return slices.Contains(slices.Collect(maps.Values(in.given)), flag)
}

// HasConfiguration reports whether a file is named, or flags or variables replace it.
func (in *Invocation) HasConfiguration() bool { return in.Config != "" || len(in.filelessGiven()) > 0 }

// Read returns the content of the configuration file; nil in file-less mode.
func (in *Invocation) Read() ([]byte, error) {
	if in.Config == "" {
		return nil, nil
	}
	if given := in.filelessGiven(); len(given) > 0 {
		return nil, fmt.Errorf(
			"%s and %s cannot be combined: a configuration file has its own views and backends; move the settings there, or give no file",
			in.given[&in.Config],
			strings.Join(given, ", "),
		)
	}
	content, err := textfile.Read(in.Config)
	if err != nil {
		return nil, fmt.Errorf("configuration: %w", err)
	}
	return content, nil
}

// File returns the configuration in effect. Flags and environment variables override the content of the file, if there is one.
func (in *Invocation) File(content []byte) (*config.File, error) {
	var f *config.File
	var err error
	if in.Config == "" {
		f, err = in.fileless()
	} else {
		f, err = decode(in.Config, content)
	}
	if err != nil {
		return nil, err
	}
	in.overlay(f)
	f.IsForAnotherPod = IsForAnotherPod(content)
	return f, errors.Join(f.Options.Validate(), f.Consistent())
}

// OtherFile returns the configuration that would be in effect with another file.
func (in *Invocation) OtherFile(name string, content []byte) (*config.File, error) {
	f, err := decode(name, content)
	if err == nil {
		in.overlay(f)
	}
	return f, err
}

// overlay applies the options from flags and environment.
func (in *Invocation) overlay(f *config.File) {
	f.Overlay(&in.Options, in.isGiven)
}

// isGiven reports whether a flag or variable has set the field with this address.
func (in *Invocation) isGiven(field any) bool { return in.given[field] != "" }

// fileless builds the configuration from the flags and variables that replace a file.
func (in *Invocation) fileless() (*config.File, error) {
	given := in.filelessGiven()
	if len(given) == 0 {
		return nil, errors.New("no configuration: set --config, or --backend, --zone and the flags that --help lists below \"Without a file\"")
	}
	in.Classic.Backend = backendkind.Canonical(in.Classic.Backend)
	settings, err := in.Backends.Settings(in.Classic.Backend)
	if err != nil {
		return nil, err
	}
	for kind := range backendkind.All() {
		for _, source := range given { // only flags are checked, because variables may be set for other programs
			if kind != in.Classic.Backend && strings.HasPrefix(source, "--"+kind+"-") {
				return nil, fmt.Errorf("%s has no effect with backend %s; remove it, or choose backend %s", source, in.Classic.Backend, kind)
			}
		}
	}
	setting.SetAutomatic(settings, in.isGiven)
	return in.Classic.File(settings)
}

// filelessGiven lists the flags and variables that are set instead of a file. Variables that a backend
// shares with the tools of its cloud do not count: AWS_REGION is in every pod of some clusters.
func (in *Invocation) filelessGiven() []string {
	classic := in.givenWithin(reflect.ValueOf(&in.Classic).Elem(), func(string) bool { return true })
	backends := in.givenWithin(reflect.ValueOf(&in.Backends).Elem(), isOwnSetting)
	return append(classic, backends...)
}

// givenWithin lists the flags and variables that have set v or one of its fields, and for which counts is true.
func (in *Invocation) givenWithin(v reflect.Value, counts func(source string) bool) []string {
	if source := in.given[v.Addr().Interface()]; source != "" && counts(source) {
		return []string{source}
	}
	if v.Kind() != reflect.Struct {
		return nil
	}
	var given []string
	for field, value := range v.Fields() {
		if field.IsExported() {
			given = append(given, in.givenWithin(value, counts)...)
		}
	}
	return given
}

// isOwnSetting reports whether a flag or variable of a backend is specific to this program.
func isOwnSetting(source string) bool {
	if strings.HasPrefix(source, "--") {
		return true
	}
	for kind := range backendkind.All() {
		if strings.HasPrefix(source, strings.ToUpper(kind)+"_") {
			return true
		}
	}
	return false
}

// APIServer returns how the webhook reaches the API server; nil if the configuration does not use it.
func (in *Invocation) APIServer(k config.Kubernetes) (*rest.Config, error) {
	return in.apiServer(k, program.Kubernetes.Config)
}

// APIServerOfKubectl is APIServer for a command, which uses the same cluster as kubectl.
func (in *Invocation) APIServerOfKubectl(k config.Kubernetes) (*rest.Config, error) {
	return in.apiServer(k, kubectl.Config)
}

func (in *Invocation) apiServer(k config.Kubernetes, load func(program.Kubernetes, string) (*rest.Config, error)) (*rest.Config, error) {
	if !k.Enabled {
		return nil, nil
	}
	cfg, err := load(program.Kubernetes{Kubeconfig: k.Kubeconfig, Context: k.Context}, "spokedns-webhook/"+in.ProgramVersion)
	if errors.Is(err, program.ErrNoCluster) {
		return nil, fmt.Errorf("%w, or --no-kubernetes to use only what external-dns reports", err)
	}
	return cfg, err
}

// CutFlags splits arguments at --, after which external-dns's flags follow.
func CutFlags(args []string) (own, others []string) {
	if i := slices.Index(args, "--"); i >= 0 {
		return args[:i], args[i+1:]
	}
	return args, nil
}

// ForgetVariables ignores the environment variables that replace a configuration file, because they may be set for another webhook.
// If flags replace the file, too, it changes nothing and returns false.
func (in *Invocation) ForgetVariables() bool {
	given := in.filelessGiven()
	if slices.ContainsFunc(given, func(source string) bool { return strings.HasPrefix(source, "--") }) {
		return false
	}
	maps.DeleteFunc(in.given, func(_ any, source string) bool { return slices.Contains(given, source) })
	return true
}

// InMemory returns the configuration in effect, with all backends replaced by zones in memory. A playground must not use the real DNS
// services, and may not have their credentials.
func (in *Invocation) InMemory() (*config.File, error) {
	f, err := in.Configuration()
	if err != nil {
		return nil, err
	}
	f.Kubernetes.Enabled = true
	for i := range f.Views {
		f.Views[i].Backend = config.Section{Kind: "memory", Settings: &backendkind.Memory{InsteadOf: f.Views[i].Backend.Settings}}
	}
	return f, nil
}
