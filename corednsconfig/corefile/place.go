package corefile

import (
	"bytes"
	"errors"
	"regexp"
	"strconv"
	"strings"
)

// Places translates line numbers of a new Corefile into those of the existing one, so that messages refer to the file
// that users can open.
type Places struct {
	common      int // number of equal lines at the start
	added       int // by how many lines the new file is longer
	lastChanged int // line of the new file after which all lines are equal again
}

// PlacesOf compares the existing Corefile with the new one.
func PlacesOf(old, next []byte) Places {
	before := bytes.Split(old, []byte("\n"))
	after := bytes.Split(next, []byte("\n"))
	p := Places{added: len(after) - len(before), lastChanged: len(after)}
	for p.common < min(len(before), len(after)) && bytes.Equal(before[p.common], after[p.common]) {
		p.common++
	}
	// Skip the equal lines at the end.
	for oldLine := len(before); oldLine > p.common && p.lastChanged > p.common; oldLine-- {
		if !bytes.Equal(before[oldLine-1], after[p.lastChanged-1]) {
			break
		}
		p.lastChanged--
	}
	return p
}

// line returns the line number in the existing Corefile, or 0 if the line is new.
func (p Places) line(next int) int {
	switch {
	case next <= p.common:
		return next
	case next > p.lastChanged:
		return next - p.added
	}
	return 0
}

// Text translates each "Corefile:12" in a message.
func (p Places) Text(message string) string {
	return regexp.MustCompile(`[^\s"]*Corefile:[0-9]+`).ReplaceAllStringFunc(message, func(place string) string {
		colon := strings.LastIndexByte(place, ':')
		next, err := strconv.Atoi(place[colon+1:])
		if err != nil {
			return place
		}
		if existing := p.line(next); existing > 0 {
			return place[:colon+1] + strconv.Itoa(existing)
		}
		return "the block that is to be added"
	})
}

// Faults translates the positions of the faults that are joined in err.
func (p Places) Faults(err error) error {
	var all []error
	for _, f := range Faults(err) {
		if isInCorefile := f.File == ""; isInCorefile { // and not in an imported file
			moved := *f
			moved.Line = p.line(f.Line)
			moved.Text = p.Text(f.Text)
			f = &moved
		}
		all = append(all, f)
	}
	if len(all) == 0 {
		return err
	}
	return errors.Join(all...)
}
