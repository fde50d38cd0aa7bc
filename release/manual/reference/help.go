package reference

import (
	"regexp"
	"strings"
)

// help is the output of --help.
type help struct {
	usage       string
	paragraphs  []string // the purpose, and examples, which are indented
	flags       []flag   // with the arguments
	subcommands []string
}

type flag struct{ syntax, meaning string }

const exampleIndent = "    "

// parseHelp reads the format of kong, in which the description is followed by groups of flags and by the commands.
func parseHelp(text string) help {
	usage, rest, _ := strings.Cut(strings.TrimPrefix(text, "Usage: "), "\n\n")
	h := help{usage: usage}

	// The controllers list their commands in a section, and the webhook in its description.
	listedCommand := regexp.MustCompile(`(?m)^  ([a-z][a-z-]*) .*\[flags\]$|^    spokedns ([a-z]+)   `)
	for _, m := range listedCommand.FindAllStringSubmatch(rest, -1) {
		h.subcommands = append(h.subcommands, m[1]+m[2])
	}
	rest, _, _ = strings.Cut(rest, "\nCommands:\n")

	flagLine := regexp.MustCompile(`(?m)^(?: {2}| {6})((?:-\w, )?--\S+|<\w+>(?: \.\.\.)?)(?: {2,}(.*))?$`)
	for paragraph := range strings.SplitSeq(strings.TrimRight(rest, "\n"), "\n\n") {
		if !flagLine.MatchString(paragraph) {
			h.paragraphs = append(h.paragraphs, paragraph)
			continue
		}
		for line := range strings.SplitSeq(paragraph, "\n") {
			if m := flagLine.FindStringSubmatch(line); m != nil {
				h.flags = append(h.flags, flag{syntax: m[1], meaning: m[2]})
			} else if strings.HasPrefix(line, " ") { // other lines are the titles of groups
				last := &h.flags[len(h.flags)-1]
				last.meaning = strings.TrimSpace(last.meaning + " " + strings.TrimSpace(line))
			}
		}
	}
	return h
}
