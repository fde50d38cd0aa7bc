package charts_test

import "testing"

// A valid name can look like a YAML number, for example a customer number as the namespace.
func TestNumericNamesAreRenderedAsStrings(t *testing.T) {
	everyCase(t, func(t *testing.T, _, dir, values string) {
		const numericRelease, numericNamespace = "1234", "1e3"
		text, err := template(t, numericRelease, numericNamespace, dir, "--values", values)
		if err != nil {
			t.Fatal(err)
		}
		parsed(t, text) // fails the test if a name is decoded as a number
	})
}
