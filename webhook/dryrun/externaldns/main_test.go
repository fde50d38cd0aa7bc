package externaldns

import "testing"

// TestMain sets the log that all informers of the process share, before any of them uses it.
func TestMain(m *testing.M) {
	informerErrors()
	m.Run()
}
