package commandline

import (
	"fmt"
	"go/doc/comment"
	"slices"
	"strings"

	"github.com/alecthomas/kong"

	"github.com/spokedns/spokedns/internal/secret"
	"github.com/spokedns/spokedns/internal/spelling"
)

// selectHelp hides the flags that the webhook's own help omits, and returns the arguments with --help instead of --help=GROUP. Without a
// group, the help has only the first flags.
func selectHelp(app *kong.Application, args []string) ([]string, error) {
	var groups []string
	for _, f := range app.Flags {
		if group := helpGroup(f); group != "" && !slices.Contains(groups, group) {
			groups = append(groups, group)
		}
	}
	groups = append(groups, "all")
	hint := "--help=GROUP lists the flags of one group or backend: " + strings.Join(groups, ", ") + "."
	app.Help += "\n\n" + wrap(hint)

	selected := ""
	args = slices.Clone(args)
	for i, arg := range args {
		// --help=true and --help=1 mean --help.
		if group, ok := strings.CutPrefix(arg, "--help="); ok && group != "true" && group != "1" {
			if !slices.Contains(groups, group) {
				return nil, fmt.Errorf("--help: %q: no such group%s", secret.Shown("--help", group), spelling.Suggest(group, groups))
			}
			selected = group
			args[i] = "--help"
			app.Help = ""
		}
	}
	for _, f := range app.Flags {
		isSelected := selected == "all" || selected == helpGroup(f)
		f.Hidden = f.Hidden || !isSelected
	}
	return args, nil
}

// helpGroup returns the name of a flag's group for --help=GROUP; "" for the flags of the short help.
func helpGroup(f *kong.Flag) string {
	if f.Group.Key == "Configuration" || f.Group.Key == "Without a file" {
		return ""
	}
	return strings.ToLower(strings.TrimPrefix(f.Group.Key, "Backend "))
}

// wrap breaks a paragraph into lines that fit a terminal.
func wrap(paragraph string) string {
	var parser comment.Parser
	printer := comment.Printer{TextWidth: 80}
	lines := printer.Text(parser.Parse(paragraph))
	return strings.TrimSpace(string(lines))
}
