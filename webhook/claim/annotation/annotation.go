// Package annotation lists the annotations that the webhook reads on Kubernetes objects. docs/developers/annotations.md is generated
// from the lists, whose texts are Markdown. Package metadata uses the names to find misspelled annotations.
package annotation

// Annotation describes one annotation.
type Annotation struct {
	Name    string // without the prefix of external-dns, if the annotation has that. A final "…" stands for any text
	Value   string // the valid values
	Effect  string
	Setting string // the key below overrides that switches the annotation on or off, or ""
}

// Names returns the names of annotations.
func Names(annotations []Annotation) []string {
	names := make([]string, len(annotations))
	for i, a := range annotations {
		names[i] = a.Name
	}
	return names
}
