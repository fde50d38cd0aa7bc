package main

import "strings"

// tagTemplates returns, for each program, the values that give its image the tag TAG.
func tagTemplates() map[string]string {
	return map[string]string{
		"webhook":        "webhook: {image: {tag: TAG}}\n",
		"ipcontroller":   "ipcontroller: {image: {tag: TAG}}\n",
		"zonecontroller": "zonecontroller: {image: {tag: TAG}}\n",
		"corednsconfig":  "corednsconfig: {image: {tag: TAG}}\ncentralDNS: {setup: {image: {tag: TAG}}}\n",
	}
}

// tagValues returns the values that give the programs' images a tag.
func tagValues(programs []string, tag string) string {
	var values strings.Builder
	for _, program := range programs {
		values.WriteString(strings.ReplaceAll(tagTemplates()[program], "TAG", tag))
	}
	return values.String()
}
