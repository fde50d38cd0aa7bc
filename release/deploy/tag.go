package main

import "strings"

// tagKeys returns, for each program, the values that are the tag of its image.
func tagKeys() map[string][]string {
	return map[string][]string{
		"webhook":        {"webhook.image.tag"},
		"ipcontroller":   {"ipcontroller.image.tag"},
		"zonecontroller": {"zonecontroller.image.tag"},
		"corednsconfig":  {"corednsconfig.image.tag", "centralDNS.setup.image.tag"},
	}
}

// tagValues returns the values that give the programs' images a tag.
func tagValues(programs []string, tag string) string {
	var values strings.Builder
	for _, program := range programs {
		for _, key := range tagKeys()[program] {
			values.WriteString(strings.ReplaceAll(key, ".", ": {") + ": " + tag + strings.Repeat("}", strings.Count(key, ".")) + "\n")
		}
	}
	return values.String()
}

// noteTags records which tags a file of the user sets.
func (v userValues) noteTags(file map[string]any) {
	for _, keys := range tagKeys() {
		for _, key := range keys {
			var value any = file
			for name := range strings.SplitSeq(key, ".") {
				parent, _ := value.(map[string]any)
				value = parent[name]
			}
			if value != nil {
				v.tags[key] = true
			}
		}
	}
}
