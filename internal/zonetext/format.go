package zonetext

import (
	"fmt"
	"regexp"
	"strings"
)

// JournalMagic is the start of the file in which BIND stores the changes to a zone.
const JournalMagic = ";BIND LOG V9"

// CheckFormat returns an error that names a file's format, if the file is known not to be a zone in text form. The error does not quote the
// content, which may be binary or secret. Call it for files that could not be parsed, or that have no records.
func CheckFormat(name, text string) error {
	if what, remedy := format(text); what != "" {
		return fmt.Errorf("%s is %s, not a zone file in text form: %s", name, what, remedy)
	}
	return nil
}

// format returns what a text is and how to get a zone file instead, or "" if that is unknown.
func format(text string) (what, remedy string) {
	const export = "export the zone with the program that wrote it"
	const inspectedBytes = 4096
	start := text[:min(len(text), inspectedBytes)]
	for _, f := range []struct {
		offset              int
		magic, what, remedy string
	}{
		{0, "\x00\x00\x00\x02", "a zone in BIND's raw format", "convert it with named-compilezone -f raw -j -o OUTPUT ZONE FILE"},
		{0, "\x00\x00\x00\x03", "a zone in BIND's map format", "convert it with named-compilezone -f map -j -o OUTPUT ZONE FILE"},
		{0, JournalMagic, "a journal of BIND", "run rndc sync, and use the zone file beside it"},
		{0, "\x1f\x8b", "compressed with gzip", "decompress it"},
		{4, "1AY&SY", "compressed with bzip2", "decompress it"},
		{0, "\xfd7zXZ\x00", "compressed with xz", "decompress it"},
		{0, "\x28\xb5\x2f\xfd", "compressed with zstd", "decompress it"},
		{0, "PK\x03\x04", "a ZIP archive", "extract the zone file"},
		{257, "ustar", "a tar archive", "extract the zone file"},
		{0, "SQLite format 3\x00", "an SQLite database", export},
		{16, "\xde\xc0\xef\xbe", "an LMDB database, such as a journal of Knot", export},
	} {
		if f.offset < len(start) && strings.HasPrefix(start[f.offset:], f.magic) {
			return f.what, f.remedy
		}
	}

	letters := strings.ReplaceAll(start, "\x00", "")
	zeros := len(start) - len(letters)
	hasManyZeros := len(letters) > 0 && 3*zeros >= len(start) // at least a third of the bytes
	switch {
	case strings.ContainsFunc(letters, isControl):
		return "binary data", export
	case hasManyZeros && !strings.Contains(start, "\x00\x00\x00\x00"): // wide ASCII characters have at most three zeros in a row
		return "text in UTF-32, or in UTF-16 without a byte-order mark", "convert it to UTF-8"
	case zeros > 0:
		return "binary data", export
	case markup.MatchString(start):
		return "HTML or XML", export
	case bindConfig.MatchString(start):
		return "a configuration file of BIND", "use the file that the zone's statement in named.conf specifies"
	default:
		return "", ""
	}
}

var (
	markup     = regexp.MustCompile(`^\s*<[!?a-zA-Z]`)
	bindConfig = regexp.MustCompile(`(?m)^\s*(options|(zone|view|key|acl)\s+"[^"\n]*"(\s+\w+)?)\s*\{`)
)

// isControl reports whether a character does not occur in text files. 0x1a is allowed, because MS-DOS files can end with it.
func isControl(r rune) bool { return r < ' ' && !strings.ContainsRune("\t\n\v\f\r\x1a", r) }
