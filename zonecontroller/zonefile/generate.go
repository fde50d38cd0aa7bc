package zonefile

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
)

// numberRange is the range of a $GENERATE directive: 1-254 or 0-62/2.
type numberRange struct{ from, to, step uint64 }

func parseRange(text string) (numberRange, error) {
	bounds, step, hasStep := strings.Cut(text, "/")
	from, to, _ := strings.Cut(bounds, "-")
	if !hasStep {
		step = "1"
	}
	const bits = 31 // the numbers must fit into an int32
	var s numberRange
	var errs [3]error
	s.from, errs[0] = strconv.ParseUint(from, 10, bits)
	s.to, errs[1] = strconv.ParseUint(to, 10, bits)
	s.step, errs[2] = strconv.ParseUint(step, 10, bits)
	if errors.Join(errs[:]...) != nil || s.to < s.from || s.step == 0 {
		return s, fmt.Errorf("%s: must be a range like 1-254 or 0-62/2", clipped(text))
	}
	return s, nil
}

// expandTemplate replaces each $ or ${offset,width,base} of a template by the number n. $$ is a dollar sign, and escapes are kept. As in
// BIND, a plain $ inherits the previous offset, but not the width and base: for n = 1, "${10,3}-$" becomes "011-11".
func expandTemplate(template string, n uint64) (string, error) {
	var b strings.Builder
	var m modifier
	for rest := template; rest != ""; {
		switch {
		case rest[0] == '\\' && len(rest) > 1:
			b.WriteString(rest[:2])
			rest = rest[2:]
		case rest[0] != '$':
			b.WriteByte(rest[0])
			rest = rest[1:]
		case strings.HasPrefix(rest, "$$"):
			b.WriteByte('$')
			rest = rest[2:]
		default:
			var err error
			if m, rest, err = cutModifier(rest[1:], m.offset); err != nil {
				return "", err
			}
			number, err := format(int64(n)+m.offset, m.form)
			if err != nil {
				return "", err
			}
			b.WriteString(number)
		}
	}
	return b.String(), nil
}

// modifier is the {offset,width,base} after a $.
type modifier struct {
	offset int64
	form   string // "width,base", both optional
}

// cutModifier parses the optional modifier at the start of a text.
func cutModifier(text string, previousOffset int64) (m modifier, rest string, err error) {
	if !strings.HasPrefix(text, "{") {
		return modifier{offset: previousOffset}, text, nil
	}
	inBraces, rest, closed := strings.Cut(text[1:], "}")
	offsetText, form, _ := strings.Cut(inBraces, ",")
	offset, err := strconv.ParseInt(offsetText, 10, 32)
	if err != nil || !closed {
		return modifier{}, "", errModifier
	}
	return modifier{offset, form}, rest, nil
}

var errModifier = errors.New("must be $ or ${offset,width,base}, with the base d, o, x, X, n or N, for example ${0,3,d}")

// format formats a number. form is "width,base", both optional.
func format(value int64, form string) (string, error) {
	width, base, hasBase := strings.Cut(form, ",")
	if !hasBase {
		base = "d"
	}
	minWidth, err := strconv.ParseUint("0"+width, 10, 8) // an empty width is 0
	switch {
	case err != nil || value < 0 || len(base) != 1:
		return "", errModifier
	case strings.ContainsAny(base, "doxX"):
		return fmt.Sprintf("%0*"+base, int(minWidth), value), nil
	case strings.ContainsAny(base, "nN"):
		return nibbles(value, int(minWidth), base == "N"), nil
	}
	return "", errModifier
}

// nibbles formats a number as in names below ip6.arpa: hexadecimal digits in reverse order, separated by dots. The
// width includes dots.
func nibbles(value int64, width int, upper bool) string {
	digits := "0123456789abcdef"
	if upper {
		digits = strings.ToUpper(digits)
	}
	var b strings.Builder
	needsMore := func() bool { return value != 0 || b.Len() < width }
	for {
		b.WriteByte(digits[value&0xf])
		value >>= 4
		if needsMore() {
			b.WriteByte('.')
		}
		if !needsMore() { // the dot may have filled the width
			return b.String()
		}
	}
}
