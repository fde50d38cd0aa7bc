package stored_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/spokedns/spokedns/webhook/stored"
)

type state struct {
	names []string
	count int
}

func (s *state) parts() []stored.Part {
	return []stored.Part{
		stored.Of("count", func() int { return s.count }, func(count int) { s.count = count }),
		stored.Of("names", func() []string { return s.names }, func(names []string) { s.names = names }, stored.Standby),
	}
}

func TestOnlyStateWithContentIsStored(t *testing.T) {
	for want, s := range map[string]state{`{}`: {names: []string{}}, `{"count":1,"names":["a"]}`: {[]string{"a"}, 1}} {
		d, err := stored.Save(s.parts())
		if got, _ := json.Marshal(d); err != nil || string(got) != want {
			t.Errorf("got %s, %v, want %s", got, err, want)
		}
	}
}

func TestEachReaderGetsItsParts(t *testing.T) {
	for _, c := range []struct {
		text   string
		reader stored.Reader
		want   string
	}{
		{`{"count":1,"names":["a"],"ofALaterRelease":1}`, stored.Leader, "{[a] 1} <nil>"},
		{`{"count":1,"names":["a"]}`, stored.Standby, "{[a] 9} <nil>"},
		{`{"count":1,"names":["a"]}`, stored.Plan, "{[own] 9} <nil>"},
		{``, stored.Leader, "{[] 0} <nil>"},
		{`{"count":"x","names":["a"]}`, stored.Leader, "{[a] 0} count: json: "},
	} {
		d, err := stored.Parse(c.text)
		if err != nil {
			t.Fatal(err)
		}
		s := state{[]string{"own"}, 9}
		err = d.Restore(s.parts(), c.reader)
		if got := fmt.Sprint(s, " ", err); !strings.HasPrefix(got, c.want) {
			t.Errorf("%s: got %s, want %s", c.text, got, c.want)
		}
	}
}
