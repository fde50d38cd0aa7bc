package clienttls_test

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/spokedns/spokedns/webhook/backend/clienttls"
)

func TestFollowedRebuildsOnlyAfterChangeOrError(t *testing.T) {
	dir := t.TempDir()
	one, two := filepath.Join(dir, "one"), filepath.Join(dir, "two")
	builds := 0
	f := clienttls.Follow(func() (int, error) {
		builds++
		content, err := os.ReadFile(one)
		if string(content) == "bad" {
			err = errors.New("bad")
		}
		return builds, err
	}, one, two, "") // "" is a file that is not configured
	write := func(file, content string) func() error {
		return func() error { return os.WriteFile(file, []byte(content), 0o600) }
	}
	nothing := func() error { return nil }

	const fails = 0
	for _, step := range []struct {
		what   string
		change func() error
		want   int // the number of builds so far, including failed ones
	}{
		{"the file is missing", nothing, fails},
		{"the file is created", write(one, "a"), 2},
		{"nothing changes", nothing, 2},
		{"the file is written as it was", write(one, "a"), 2},
		{"the file changes", write(one, "b"), 3},
		{"an additional file is created", write(two, ""), 3},
		{"an additional file changes", write(two, "b"), 4},
		{"bytes move from one to the other", func() error { return errors.Join(write(one, "bb")(), write(two, "")()) }, 5},
		{"the file is wrong", write(one, "bad"), fails},
		{"the file stays wrong", nothing, fails},
		{"the file is corrected", write(one, "b"), 8},
		{"an additional file is deleted", func() error { return os.Remove(two) }, 8},
	} {
		if err := step.change(); err != nil {
			t.Fatal(err)
		}
		got, err := f.Now()
		isAsWanted := err == nil && got == step.want
		if step.want == fails {
			isAsWanted = err != nil
		}
		if !isAsWanted {
			t.Errorf("%s: got %d, %v; want %d", step.what, got, err, step.want)
		}
	}
}
