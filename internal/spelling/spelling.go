// Package spelling suggests the correct spelling of a misspelt word.
package spelling

import (
	"regexp"
	"slices"
	"strings"
)

// Nearest returns the known word that is most similar to word, or "" if none is similar.
func Nearest(word string, known []string) string {
	nearest := ""
	maxEdits := len(word)/3 + 1 // about a third of the letters may differ
	for _, k := range known {
		if edits := Edits(strings.ToLower(word), strings.ToLower(k)); edits <= maxEdits {
			nearest = k
			maxEdits = edits - 1 // a later word must be more similar
		}
	}
	return nearest
}

// Suggest returns the end of a message about an unknown word: the most similar known word, or all known words if none is similar.
func Suggest(word string, known []string) string {
	if nearest := Nearest(word, known); nearest != "" {
		return "; did you mean " + nearest + "?"
	}
	return "; known are " + strings.Join(known, ", ")
}

// Edits returns the number of bytes to insert, delete or replace to turn a into b (the Levenshtein distance).
func Edits(a, b string) int {
	row := make([]int, len(b)+1) // row[j] is the distance between the beginning of a and b[:j]
	for j := range row {
		row[j] = j
	}
	for i := range len(a) {
		diagonal := row[0] // the distance between a[:i] and b[:j]
		row[0] = i + 1
		for j := range len(b) {
			replaced := diagonal
			if a[i] != b[j] {
				replaced++
			}
			inserted := row[j] + 1
			deleted := row[j+1] + 1
			diagonal = row[j+1]
			row[j+1] = min(replaced, inserted, deleted)
		}
	}
	return row[len(b)]
}

// minLength is the length from which names rarely resemble each other by chance.
const minLength = 4

// IsTypo reports whether a name is very probably meant to be another one: it differs in case, by one letter, or in the order of two
// letters. Names that differ in a number or in a suffix such as "-b" are usually intended.
func IsTypo(name, known string) bool { return isTypo(name, known, minLength) }

func isTypo(name, known string, shortest int) bool {
	if name == known {
		return false
	}
	if strings.EqualFold(name, known) {
		return true
	}

	a := withoutNumber(strings.ToLower(name))
	b := withoutNumber(strings.ToLower(known))
	return len(b) >= shortest && differSlightly(a, b)
}

// IsTypoOfReplaced is IsTypo for a name that an edit has put in the place of another one. That is evidence enough for a name that is one
// letter shorter, but not for values like "a" and "b".
func IsTypoOfReplaced(name, replaced string) bool { return isTypo(name, replaced, minLength-1) }

// IsTypoOfLabel is IsTypoOfReplaced for the key or the value of a label. Each argument has the form key=value, or is only a key.
func IsTypoOfLabel(label, replaced string) bool {
	key, value, _ := strings.Cut(label, "=")
	replacedKey, replacedValue, _ := strings.Cut(replaced, "=")
	if key == replacedKey {
		return IsTypoOfReplaced(value, replacedValue)
	}
	return value == replacedValue && IsTypoOfReplaced(key, replacedKey)
}

// differSlightly reports whether two names differ by one letter, or in the order of two letters.
func differSlightly(a, b string) bool {
	edits := Edits(a, b)
	isSwapped := edits == 2 && sortLetters(a) == sortLetters(b)
	return edits == 1 || isSwapped
}

func sortLetters(word string) string {
	letters := []byte(word)
	slices.Sort(letters)
	return string(letters)
}

var numberSuffix = regexp.MustCompile(`(-?\d+|-\w)$`)

func withoutNumber(name string) string { return numberSuffix.ReplaceAllString(name, "") }
