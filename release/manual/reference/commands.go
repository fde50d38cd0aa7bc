package reference

import (
	"context"
	"fmt"
	"os/exec"
	"regexp"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/release/checkout"
)

// commandLists returns the help of each program and of its commands, by the name of the program.
func commandLists(ctx context.Context) (map[string]string, error) {
	lists := map[string]string{}
	for _, program := range []string{"webhook", "ipcontroller", "corednsconfig", "zonecontroller"} {
		path, err := checkout.Program(ctx, program)
		if err != nil {
			return nil, err
		}
		if lists[program], err = describeProgram(ctx, path); err != nil {
			return nil, fmt.Errorf("%s: %w", program, err)
		}
	}
	return lists, nil
}

func describeProgram(ctx context.Context, path string) (string, error) {
	top, err := readHelp(ctx, path)
	if err != nil {
		return "", err
	}
	name, _, _ := strings.Cut(top.usage, " ")
	var out strings.Builder
	out.WriteString(top.markdown())
	for _, command := range top.subcommands {
		if command == "version" { // it has no help
			continue
		}
		h, err := readHelp(ctx, path, command)
		if err != nil {
			return "", err
		}
		h.flags = slices.DeleteFunc(h.flags, func(f flag) bool { return slices.Contains(top.flags, f) })
		fmt.Fprintf(&out, "\n### %s %s\n\n%s", name, command, h.markdown())
	}
	return out.String(), nil
}

func readHelp(ctx context.Context, path string, command ...string) (help, error) {
	cmd := exec.CommandContext(ctx, path, append(command, "--help")...)
	cmd.Env = []string{} // variables such as COLUMNS must not change the page
	text, err := cmd.Output()
	if err != nil {
		return help{}, fmt.Errorf("%s: %w", cmd, err)
	}
	h := parseHelp(string(text))
	if !slices.ContainsFunc(h.paragraphs, isExample) {
		return help{}, fmt.Errorf("%s: the help must have an indented example", cmd)
	}
	return h, nil
}

func isExample(paragraph string) bool { return strings.HasPrefix(paragraph, exampleIndent) }

func (h help) markdown() string {
	var out strings.Builder
	hasColumns := regexp.MustCompile(`\S   +\S`) // a list of commands, each with its purpose
	for _, paragraph := range h.paragraphs {
		if !isExample(paragraph) {
			out.WriteString(prose(paragraph) + "\n\n")
			continue
		}
		language := "sh"
		if hasColumns.MatchString(paragraph) {
			language = "text"
		}
		fmt.Fprintf(&out, "```%s%s\n```\n\n", language, strings.ReplaceAll("\n"+paragraph, "\n"+exampleIndent, "\n"))
	}
	out.WriteString("Usage: " + code(h.usage) + "\n")
	if len(h.flags) > 0 {
		out.WriteString("\n" + tableHead("flag", "meaning"))
	}
	for _, f := range h.flags {
		out.WriteString(row(code(f.syntax), prose(f.meaning)))
	}
	return out.String()
}
