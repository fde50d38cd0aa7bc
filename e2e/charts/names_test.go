package charts_test

import "testing"

// A valid name can look like a YAML number, for example a customer number as the namespace.
func TestNumericNamesAreRenderedAsStrings(t *testing.T) {
	everyCase(t, func(t *testing.T, _, dir, values string) {
		text, err := template(t, "1234", "1e3", dir, "--values", values)
		if err != nil {
			t.Fatal(err)
		}
		parsed(t, text)
	})
}
