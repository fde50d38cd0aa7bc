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
	beginMarker    = "# spokedns: begin. What is up to the end is written by spokedns; changes are lost."
	defaultsMarker = "# spokedns: the servers as the chart had them, because a list in values replaces the chart's. Yours to change."
	endMarker      = "# spokedns: end."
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
	// The same blocks in two forms: the parsed ones have zones and ports, the written ones have the words of the plugins.
	written := blocksOf(text)
	parsed := file.Blocks()
	if len(parsed) != len(written) {
		return nil, fmt.Errorf("%d server blocks were parsed, but the text contains %d", len(parsed), len(written))
	}

	var servers []chartServer
	for i, block := range written {
		server, err := newChartServer(block, parsed[i].Keys, useTCP)
		if err != nil {
			return nil, err
		}
		servers = append(servers, server)
	}
	return servers, nil
}

// newChartServer converts one server block to values. keys are its parsed addresses, such as tls://example.org:853.
func newChartServer(block corefile.Line, keys []corefile.Key, useTCP bool) (chartServer, error) {
	name := strings.Join(block.Words, " ")
	var server chartServer
	for _, key := range keys {
		if server.Port != 0 && server.Port != key.Port {
			return chartServer{}, fmt.Errorf("the addresses %s have several ports, values have one", name)
		}
		server.Port = key.Port
		zone := chartZone{Zone: cmp.Or(key.Zone, ".")}
		if key.Transport == "dns" {
			zone.UseTCP = useTCP
		} else {
			zone.Scheme = key.Transport + "://"
		}
		server.Zones = append(server.Zones, zone)
	}
	for _, line := range block.Inner {
		plugin, err := newChartPlugin(line)
		if err != nil {
			return chartServer{}, fmt.Errorf("%w in block %s cannot be converted to values", err, name)
		}
		server.Plugins = append(server.Plugins, plugin)
	}
	return server, nil
}

// newChartPlugin converts a plugin of a server block to values, and checks that the chart will render the same words.
func newChartPlugin(line corefile.Line) (chartPlugin, error) {
	if line.Words[0] == "kubernetes" {
		line.Words = unique(line.Words) // because the chart adds the cluster's domain to the parameters each time
	}
	if len(line.Inner) == 0 {
		line.Inner = nil // the chart omits empty braces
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

// render formats lines and their nested blocks in a canonical way.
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
	start, end        int
	defaultServers    string // the text after defaultsMarker
	hasDefaultServers bool
}

// findSection finds our section by its marker lines. It returns an error if they are not a pair.
func findSection(values string) (section, bool, error) {
	begins, ends := strings.Count(values, beginMarker), strings.Count(values, endMarker)
	if begins == 0 && ends == 0 {
		return section{}, false, nil
	}
	start, end := strings.Index(values, beginMarker), strings.Index(values, endMarker)
	if begins != 1 || ends != 1 || end < start {
		line := 1 + strings.Count(values[:max(start, end, 0)], "\n")
		return section{}, false, &corefile.Fault{Reason: corefile.Altered, Ours: true, Line: line,
			Text: "the lines that mark corednsconfig's part are not one pair: delete them and the part between them"}
	}

	s := section{start: sectionStart(values, start), end: end + len(endMarker)}
	if strings.HasPrefix(values[s.end:], "\n") {
		s.end++
	}
	if _, servers, found := strings.Cut(values[start:end], defaultsMarker); found {
		s.hasDefaultServers = true
		s.defaultServers = strings.TrimPrefix(servers, "\n")
	}
	return s, true, nil
}

// sectionStart returns the offset of the line with beginMarker, or of the newline before that line if we have added it.
func sectionStart(values string, markerOffset int) int {
	lineStart := strings.LastIndexByte(values[:markerOffset], '\n') + 1
	if lineStart > 0 && strings.HasPrefix(values[markerOffset:], beginMarker+newlineAdded) {
		return lineStart - 1
	}
	return lineStart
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
