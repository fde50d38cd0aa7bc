package manifest

// Document is one document of a file.
type Document struct {
	Line    int
	Text    string
	JSON    []byte // nil if the syntax is invalid
	Invalid string // why the syntax is invalid; Line is then that of the mistake
}

// Documents returns all documents of a file, also those that Read skips because they have no effect on DNS.
func Documents(content []byte) (all []Document) {
	for _, d := range documents(content) {
		converted, _, invalid := toJSON(d.text)
		out := Document{Line: d.line, Text: string(d.text), JSON: converted}
		if invalid != nil {
			out.Line = d.line + max(0, invalid.line) // an unknown line is negative
			out.JSON = nil
			out.Invalid = invalid.what
		}
		all = append(all, out)
	}
	return all
}
