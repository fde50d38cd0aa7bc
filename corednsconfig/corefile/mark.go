package corefile

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"strings"
)

// A mark is the comment line above each of our server blocks. Between markStart and markEnd, it has the fingerprint of the block.
const (
	markStart = "# spokedns: kept by corednsconfig, changes here are undone (sha256:"
	markEnd   = ")"
)

// findMark searches for our mark directly before the block that starts at offset at. start is the offset of the mark,
// or at if there is none. sum is the fingerprint in the mark.
func findMark(src []byte, at int) (start int, sum string, found bool) {
	before := bytes.TrimRight(src[:at], " \t\r\n")
	start = bytes.LastIndexByte(before, '\n') + 1 // 0 in the first line
	if start == 0 && bytes.HasPrefix(before, []byte(byteOrderMark)) {
		start = len(byteOrderMark)
	}
	sum, found = strings.CutPrefix(string(before[start:]), markStart)
	sum, closed := strings.CutSuffix(sum, markEnd)
	if !found || !closed {
		return at, "", false
	}
	return start, sum, true
}

// lines returns the words of each line of the block, without the layout and without imported text.
func (s server) lines() []string {
	var lines []string
	for _, d := range s.directives {
		var previous *token
		for i, t := range d.tokens {
			if isImported := t.file != s.first.file; isImported {
				continue
			}
			if startsLine := previous == nil || !t.follows(*previous); startsLine {
				lines = append(lines, quote(t.written))
			} else {
				lines[len(lines)-1] += " " + quote(t.written)
			}
			previous = &d.tokens[i]
		}
	}
	return lines
}

// fingerprint returns a hash of a block that does not depend on its layout.
func fingerprint(keys []Key, lines []string) string {
	h := sha256.New()
	for _, k := range keys {
		h.Write([]byte(k.String() + " "))
	}
	for _, line := range lines {
		h.Write([]byte("\n" + line + " "))
	}
	const bytesInMark = 8
	return hex.EncodeToString(h.Sum(nil)[:bytesInMark])
}
