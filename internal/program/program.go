// Package program provides the common parts of all programs: flags and environment variables, help and version, logs, and the
// access to the API server.
package program

import (
	"cmp"
	"errors"
	"io"
	"os"
	"runtime/debug"
	"slices"
	"strings"

	"github.com/alecthomas/kong"
)

// Version returns stamp, which a release build sets (-ldflags "-X main.version=v1.2.3"), or otherwise the version of the Go module.
func Version(stamp string) string {
	if stamp != "" {
		return stamp
	}
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return "unknown"
	}
	return cmp.Or(info.Main.Version, "(devel)")
}

// Flags describes a command line.
type Flags struct {
	Name    string // name of the program
	About   string // first lines of the help
	Version string
	Stdout  io.Writer
	Stderr  io.Writer
}

// Parser parses a command line.
type Parser struct {
	*kong.Kong
	done bool // the help or the version has been printed
}

// Parser returns a parser for target, a pointer to a struct with kong's tags. The environment variable of a flag is its name in upper case:
// --log-level is LOG_LEVEL. This variable takes precedence over the flag's other variables. A flag with `env:"-"` has no variable.
func (f Flags) Parser(target any, options ...kong.Option) (*Parser, error) {
	common := []kong.Option{
		kong.Name(f.Name),
		kong.Description(f.About),
		kong.Vars{"version": f.Version},
		kong.Writers(f.Stdout, f.Stderr),
		kong.ConfigureHelp(kong.HelpOptions{WrapUpperBound: 80, NoAppDescFormat: true}),
		kong.ValueFormatter(help),
	}
	k, err := kong.New(target, append(common, options...)...)
	if err != nil {
		return nil, err
	}

	nameEnvironment(k.Model.Node)
	k.Model.HelpFlag.Help = "Print this help and exit."
	p := &Parser{Kong: k}
	k.Exit = func(int) { p.done = true }
	return p, nil
}

// Parse parses flags and environment variables. It returns nil without an error after printing the help or the version.
func (p *Parser) Parse(args []string) (*kong.Context, error) {
	p.done = false
	ctx, err := p.Kong.Parse(withoutEqualsSign(args))
	if p.done {
		return nil, nil
	}
	if err != nil {
		return nil, errors.New(hideSecrets(err.Error(), args) + "; --help lists the flags")
	}
	return ctx, nil
}

// withoutEqualsSign converts -o=json to -ojson, because kubectl also accepts the first format.
func withoutEqualsSign(args []string) []string {
	args = slices.Clone(args)
	for i, arg := range args {
		isShortFlagWithEquals := len(arg) > 2 && arg[0] == '-' && arg[1] != '-' && arg[2] == '='
		if isShortFlagWithEquals {
			args[i] = arg[:2] + arg[3:]
		}
	}
	return args
}

// nameEnvironment adds the environment variable to every flag. Empty variables are ignored, because many deployments set
// them.
func nameEnvironment(node *kong.Node) {
	isEmpty := func(env string) bool { return os.Getenv(env) == "" }
	for _, flag := range node.Flags {
		own := strings.ToUpper(strings.ReplaceAll(flag.Name, "-", "_"))
		switch {
		case flag.Name == "help" || slices.Equal(flag.Envs, []string{"-"}):
			flag.Envs = nil
		case slices.Contains(flag.Envs, "KUBE_"+own): // CONTEXT is often set for other programs
		case !slices.Contains(flag.Envs, own):
			flag.Envs = append([]string{own}, flag.Envs...)
		}
		flag.Tag.Envs = slices.DeleteFunc(slices.Clone(flag.Envs), isEmpty) // kong reads these; the help shows flag.Envs
	}
	for _, child := range node.Children {
		nameEnvironment(child)
	}
}

// help returns a flag's help text. It adds the environment variables, and the default value if a placeholder is shown in its place.
func help(value *kong.Value) string {
	text := value.Help
	if value.Flag == nil {
		return text
	}
	if value.HasDefault && value.Flag.PlaceHolder != "" {
		text = strings.TrimSuffix(text, ".") + " (default " + value.Default + ")."
	}
	if envs := value.Flag.Envs; len(envs) > 0 {
		text += " [" + strings.Join(envs, ", ") + "]"
	}
	return text
}
