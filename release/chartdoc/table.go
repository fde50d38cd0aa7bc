package chartdoc

import (
	"fmt"
	"strings"

	"go.yaml.in/yaml/v3"
)

// The markers that enclose the table in a README.
const (
	begin = "<!-- generated: values -->\n"
	end   = "<!-- end of values -->\n"
)

// README returns the page with a regenerated table between the markers.
func README(page string, values []Value) (string, error) {
	before, rest, hasBegin := strings.Cut(page, begin)
	_, after, hasEnd := strings.Cut(rest, end)
	if !hasBegin || !hasEnd {
		return "", fmt.Errorf("want the lines %q and %q", strings.TrimSpace(begin), strings.TrimSpace(end))
	}
	table, err := table(values)
	return before + begin + "\n" + table + "\n" + end + after, err
}

// withoutCommon removes the rows that are identical in the page of common values, and lists their names below the table.
func withoutCommon(page, common string) string {
	var out strings.Builder
	var names []string
	for line := range strings.Lines(page) {
		if strings.HasPrefix(line, "| `") && strings.Contains(common, "\n"+line) {
			firstCell := strings.Fields(line)[1] // after the leading "|"
			names = append(names, firstCell)
			continue
		}
		if line == end && len(names) > 0 {
			out.WriteString("The chart also has these [common values](../spokedns/README.md#common-values):\n")
			out.WriteString(strings.Join(names, ",\n") + ".\n\n")
		}
		out.WriteString(line)
	}
	return out.String()
}

func table(values []Value) (string, error) {
	var b strings.Builder
	b.WriteString("| value | default | meaning |\n|---|---|---|\n")
	for _, v := range Leaves(values) {
		text, err := inline(v.Default)
		if err != nil {
			return "", fmt.Errorf("%s: %w", v.Path, err)
		}
		fmt.Fprintf(&b, "| `%s` | %s | %s |\n", v.Path, text, escapeCell(v.Help+choices(v.Keywords)))
	}
	return b.String(), nil
}

// choices returns a sentence with the allowed values of a value or of its items, or "" if there is no enum.
func choices(keywords map[string]any) string {
	options, _ := keywords["enum"].([]any)
	if items, ok := keywords["items"].(map[string]any); ok && len(options) == 0 {
		options, _ = items["enum"].([]any)
	}
	if len(options) == 0 {
		return ""
	}
	var words []string
	for _, o := range options {
		words = append(words, fmt.Sprintf("`%v`", o))
	}
	return " One of " + strings.Join(words, ", ") + "."
}

func escapeCell(text string) string { return strings.ReplaceAll(text, "|", `\|`) }

// inline is a default on one line.
func inline(node *yaml.Node) (string, error) {
	if node.Kind == yaml.ScalarNode && node.Value == "" {
		return "", nil
	}
	if node.Kind != yaml.ScalarNode && len(node.Content) == 0 {
		return "", nil
	}
	plain := flowCopy(node)
	text, err := yaml.Marshal(plain)
	return "`" + escapeCell(strings.TrimSpace(string(text))) + "`", err
}

// flowCopy is a copy without comments, in flow style.
func flowCopy(node *yaml.Node) *yaml.Node {
	out := &yaml.Node{Kind: node.Kind, Tag: node.Tag, Value: node.Value}
	if node.Kind != yaml.ScalarNode {
		out.Style = yaml.FlowStyle
	}
	for _, c := range node.Content {
		out.Content = append(out.Content, flowCopy(c))
	}
	return out
}
