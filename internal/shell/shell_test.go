package shell_test

import (
	"os/exec"
	"strings"
	"testing"

	"github.com/spokedns/spokedns/internal/shell"
)

func FuzzAShellReadsTheSameWord(f *testing.F) {
	for _, text := range []string{"", "a-1", "my cluster", "it's", `"one"`, "$HOME", "a;echo b", "`echo`", "*", "~", "a\nb", `\`, "{a,b}"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		text = strings.ReplaceAll(text, "\x00", "") // no argument can contain it
		got, err := exec.CommandContext(t.Context(), "sh", "-c", "printf '<%s>' "+shell.Quote(text)).Output()
		if want := "<" + text + ">"; err != nil || string(got) != want {
			t.Errorf("got %q, %v; want %q", got, err, want)
		}
	})
}
