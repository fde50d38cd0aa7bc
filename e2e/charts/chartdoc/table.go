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

// withoutCommon replaces the rows that the page of common values also has with their names. A row that differs in any way is kept.
func withoutCommon(page, common string) string {
	var out strings.Builder
	var names []string
	for line := range strings.Lines(page) {
		if strings.HasPrefix(line, "| `") && strings.Contains(common, "\n"+line) {
			firstCell := strings.Fields(line)[1]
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
		fmt.Fprintf(&b, "| `%s` | %s | %s |\n", v.Path, text, cell(v.Help+choices(v.Keywords)))
	}
	return b.String(), nil
}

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

func cell(text string) string { return strings.ReplaceAll(text, "|", `\|`) }

// inline is a default on one line.
func inline(node *yaml.Node) (string, error) {
	if node.Kind == yaml.ScalarNode && node.Value == "" {
		return "", nil
	}
	if node.Kind != yaml.ScalarNode && len(node.Content) == 0 {
		return "", nil
	}
	plain := bare(node)
	text, err := yaml.Marshal(plain)
	return "`" + cell(strings.TrimSpace(string(text))) + "`", err
}

// bare is a copy without comments, in flow style.
func bare(node *yaml.Node) *yaml.Node {
	out := &yaml.Node{Kind: node.Kind, Tag: node.Tag, Value: node.Value}
	if node.Kind != yaml.ScalarNode {
		out.Style = yaml.FlowStyle
	}
	for _, c := range node.Content {
		out.Content = append(out.Content, bare(c))
	}
	return out
}
