package commandline

import (
	"fmt"
	"go/doc/comment"
	"io"
	"io/fs"
	"slices"
	"strings"

	"github.com/alecthomas/kong"

	"github.com/spokedns/spokedns/internal/spelling"
	"github.com/spokedns/spokedns/program/secret"
)

// selectHelp hides the flags that the webhook's own help omits, and returns the arguments with --help instead of --help=GROUP. Without a
// group, a terminal gets only the first flags. A pipe gets all, because scripts search the help for flags and variables.
func selectHelp(app *kong.Application, args []string, stdout io.Writer) ([]string, error) {
	var groups []string
	for _, f := range app.Flags {
		if group := helpGroup(f); group != "" && !slices.Contains(groups, group) {
			groups = append(groups, group)
		}
	}
	groups = append(groups, "all")
	hint := "--help=GROUP lists the flags of one group or backend: " + strings.Join(groups, ", ") + "."
	app.Help += "\n\n" + strings.TrimSpace(string((&comment.Printer{TextWidth: 80}).Text(new(comment.Parser).Parse(hint))))

	selected := "all"
	if isTerminal(stdout) {
		selected = ""
	}
	args = slices.Clone(args)
	for i, arg := range args {
		if group, ok := strings.CutPrefix(arg, "--help="); ok && group != "true" && group != "1" {
			if !slices.Contains(groups, group) {
				return nil, fmt.Errorf("--help: %q: no such group%s", secret.Shown("--help", group), spelling.Suggest(group, groups))
			}
			selected, args[i], app.Help = group, "--help", ""
		}
	}
	for _, f := range app.Flags {
		f.Hidden = f.Hidden || selected != "all" && selected != helpGroup(f)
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

func isTerminal(w io.Writer) bool {
	file, ok := w.(fs.File)
	if !ok {
		return false
	}
	info, err := file.Stat()
	return err == nil && info.Mode()&fs.ModeCharDevice != 0
}
