package dialect

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/goccy/go-yaml"

	"github.com/spokedns/spokedns/corednsconfig/corefile"
)

// chartServer is a server block in the values of the CoreDNS chart.
type chartServer struct {
	Zones   []chartZone   `yaml:"zones"`
	Port    int           `yaml:"port,omitempty"`
	Plugins []chartPlugin `yaml:"plugins"`
}

type chartZone struct {
	Zone   string `yaml:"zone"`
	Scheme string `yaml:"scheme,omitempty"`
	// UseTCP opens the port of the Service for TCP, which some versions of the chart require.
	UseTCP bool `yaml:"use_tcp,omitempty"`
}

type chartPlugin struct {
	Name        string `yaml:"name"`
	Parameters  string `yaml:"parameters,omitempty"`
	ConfigBlock string `yaml:"configBlock,omitempty"`
}

// Marker lines around our section in the values, and before the chart's servers in it.
const (
	valuesBegin = "# spokedns: begin. What is up to the end is written by spokedns; changes are lost."
	valuesChart = "# spokedns: the servers as the chart had them, because a list in values replaces the chart's. Yours to change."
	valuesEnd   = "# spokedns: end."
	// newlineAdded is part of the first marker line if the users' text did not end with a newline.
	newlineAdded = " (joined)"
)

// chartServers converts server blocks to values of the chart, and checks that the chart will render the same words. useTCP opens
// the port of the Service for TCP, because the chart derives the ports of the Service from the values.
func chartServers(text []byte, useTCP bool) ([]chartServer, error) {
	file, err := corefile.Parse(text, corefile.Process{})
	if err != nil {
		return nil, err
	}
	lines := blocksOf(text)
	blocks := file.Blocks()
	if len(blocks) != len(lines) {
		return nil, fmt.Errorf("%d server blocks were parsed, but the text contains %d", len(blocks), len(lines))
	}

	var servers []chartServer
	for i, block := range lines {
		name := strings.Join(block.Words, " ")
		var server chartServer
		for _, key := range blocks[i].Keys {
			if server.Port != 0 && server.Port != key.Port {
				return nil, fmt.Errorf("the addresses %s have several ports, values have one", name)
			}
			server.Port = key.Port
			zone := chartZone{Zone: cmp.Or(key.Zone, "."), UseTCP: useTCP && key.Transport == "dns"}
			if key.Transport != "dns" {
				zone.Scheme = key.Transport + "://"
			}
			server.Zones = append(server.Zones, zone)
		}
		for _, line := range block.Inner {
			plugin, err := newChartPlugin(line)
			if err != nil {
				return nil, fmt.Errorf("%w in block %s cannot be converted to values", err, name)
			}
			server.Plugins = append(server.Plugins, plugin)
		}
		servers = append(servers, server)
	}
	return servers, nil
}

// newChartPlugin converts a plugin of a server block to values, and checks that the chart will render the same words.
func newChartPlugin(line corefile.Line) (chartPlugin, error) {
	if line.Words[0] == "kubernetes" {
		line.Words = unique(line.Words) // because the chart adds the cluster's domain to the parameters each time
	}
	if len(line.Inner) == 0 {
		line.Inner = nil
	}
	p := chartPlugin{
		Name: line.Words[0], Parameters: corefile.Quote(line.Words[1:]...), ConfigBlock: strings.Join(render(line.Inner, ""), "\n"),
	}

	parsed := corefile.Lines([]byte(p.rendered()))
	original := []corefile.Line{line}
	if !slices.Equal(render(parsed, ""), render(original, "")) {
		return p, fmt.Errorf("plugin %s", p.Name)
	}
	return p, nil
}

// rendered returns the text that the chart generates from the plugin.
func (p chartPlugin) rendered() string {
	if p.ConfigBlock == "" {
		return p.Name + " " + p.Parameters
	}
	return fmt.Sprintf("%s %s {\n%s\n}", p.Name, p.Parameters, p.ConfigBlock)
}

func render(lines []corefile.Line, indent string) []string {
	var text []string
	for _, l := range lines {
		line := indent + corefile.Quote(l.Words...)
		if l.Inner == nil {
			text = append(text, line)
			continue
		}
		text = append(text, line+" {")
		text = append(text, render(l.Inner, indent+"  ")...)
		text = append(text, indent+"}")
	}
	return text
}

// section is our part of the values, from the offset start up to, but not including, end.
type section struct {
	start, end int
	chart      string // the text after valuesChart
	hasChart   bool
}

// findSection finds our section by its marker lines. It returns an error if they are not a pair.
func findSection(values string) (section, bool, error) {
	begins, ends := strings.Count(values, valuesBegin), strings.Count(values, valuesEnd)
	if begins == 0 && ends == 0 {
		return section{}, false, nil
	}
	start, end := strings.Index(values, valuesBegin), strings.Index(values, valuesEnd)
	if begins != 1 || ends != 1 || end < start {
		line := 1 + strings.Count(values[:max(start, end, 0)], "\n")
		return section{}, false, &corefile.Fault{Reason: corefile.Altered, Ours: true, Line: line,
			Text: "the lines that mark corednsconfig's part are not one pair: delete them and the part between them"}
	}

	s := section{end: end + len(valuesEnd)}
	if strings.HasPrefix(values[s.end:], "\n") {
		s.end++
	}
	s.start = strings.LastIndexByte(values[:start], '\n') + 1 // the start of the marker's line
	if strings.HasPrefix(values[start+len(valuesBegin):], newlineAdded) && s.start > 0 {
		s.start-- // the newline before the section is ours, too
	}
	if offset := strings.Index(values[start:end], valuesChart); offset >= 0 {
		s.hasChart = true
		s.chart = strings.TrimPrefix(values[start+offset+len(valuesChart):end], "\n")
	}
	return s, true, nil
}

func marshalServers(servers []chartServer) (string, error) {
	text, err := yaml.MarshalWithOptions(servers, yaml.UseLiteralStyleIfMultiline(true))
	return string(text), err
}

// indented indents every line that is not empty.
func indented(text, indent string) string {
	lines := strings.SplitAfter(text, "\n")
	for i, l := range lines {
		if strings.TrimSpace(l) != "" {
			lines[i] = indent + l
		}
	}
	return strings.Join(lines, "")
}
