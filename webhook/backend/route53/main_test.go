package route53_test

import (
	"os"
	"testing"
)

func TestMain(m *testing.M) {
	_ = os.Unsetenv("AWS_CA_BUNDLE") // the machine's bundle would be parsed for each backend
	m.Run()
}
