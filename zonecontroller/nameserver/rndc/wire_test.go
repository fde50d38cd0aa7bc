package rndc

import (
	"bytes"
	"encoding/binary"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/spokedns/spokedns/zonecontroller/keyfile"
	"github.com/spokedns/spokedns/zonecontroller/keyfile/clause"
)

const secret = "c3Bva2VkbnMgc3Bva2VkbnMgc3Bva2VkbnMgc3Bva2U="

func signers(t testing.TB) []*signer {
	t.Helper()
	var all []*signer
	for _, algorithm := range keyfile.Algorithms() {
		s, err := newSigner(algorithm, secret)
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, s)
	}
	return all
}

func tables(depth int) *rapid.Generator[table] {
	return rapid.Custom(func(r *rapid.T) table {
		t := table{}
		for range rapid.IntRange(0, 4).Draw(r, "n") {
			key := rapid.StringN(0, 20, 60).Draw(r, "key")
			if depth > 0 && rapid.Bool().Draw(r, "nested") {
				t = append(t, entry{key, tables(depth-1).Draw(r, "table")})
			} else {
				t = append(t, entry{key, rapid.String().Draw(r, "value")})
			}
		}
		return t
	})
}

// TestSignaturesAreVerified checks that signed messages are accepted only with the same key and algorithm, and only unchanged.
func TestSignaturesAreVerified(t *testing.T) {
	all := signers(t)
	rapid.Check(t, func(r *rapid.T) {
		s := rapid.SampledFrom(all).Draw(r, "algorithm")
		want := tables(3).Draw(r, "table")
		msg := s.message(want)
		withoutLength := msg[uint32Size:]
		if int(binary.BigEndian.Uint32(msg)) != len(withoutLength) {
			r.Fatal("the length is wrong")
		}

		got, err := s.verify(withoutLength)
		if diff := cmp.Diff(want, got, cmp.AllowUnexported(entry{})); err != nil || diff != "" {
			r.Fatalf("%v\n%s", err, diff)
		}
		for _, other := range all {
			_, err := other.verify(withoutLength)
			accepted, wantAccepted := err == nil, other == s
			if accepted != wantAccepted {
				r.Fatalf("want only the signing algorithm to verify the message: %v", err)
			}
		}

		changed := bytes.Clone(withoutLength)
		at := rapid.IntRange(0, len(changed)-1).Draw(r, "at")
		bits := rapid.IntRange(1, 255).Draw(r, "bits")
		changed[at] ^= byte(bits)
		if _, err := s.verify(changed); err == nil {
			r.Fatal("a changed message was accepted")
		}
	})
}

func TestInvalidKeysAreRejected(t *testing.T) {
	for _, tt := range []struct{ algorithm, secret string }{{"hmac-md5", secret}, {"", secret}, {"hmac-sha256", "?"}, {"hmac-sha256", ""}} {
		if _, err := newSigner(tt.algorithm, tt.secret); err == nil {
			t.Errorf("%q: no error", tt)
		}
	}
}

// FuzzReadTable checks that decoded tables can be encoded and decoded again.
func FuzzReadTable(f *testing.F) {
	f.Add(encodeTable(table{{"_ctrl", table{{"_ser", "1"}}}, {"_data", table{{"type", "null"}}}}))
	f.Add([]byte{1, 'a', kindList, 0, 0, 0, 6, kindBytes, 0, 0, 0, 1, 'x'})
	f.Add([]byte{1, 'a', kindTable, 255, 255, 255, 255})
	f.Fuzz(func(t *testing.T, b []byte) {
		got, err := readTable(b, 0)
		if err != nil {
			return
		}
		again, err := readTable(encodeTable(got), 0)
		if diff := cmp.Diff(got, again, cmp.AllowUnexported(entry{})); err != nil || diff != "" {
			t.Errorf("%v\n%s", err, diff)
		}
	})
}

func TestReadInvalidTables(t *testing.T) {
	deep := encodeTable(table{{"a", "b"}})
	for range maxDepth + 1 {
		deep = append(binary.BigEndian.AppendUint32([]byte{1, 'a', kindTable}, uint32(len(deep))), deep...)
	}
	// An entry is the length of its key, the key, the kind, four bytes with the length of the value, and the value.
	for name, b := range map[string][]byte{
		"a key that is truncated":      {5, 'a'},
		"no value":                     {1, 'a'},
		"a value that is truncated":    {1, 'a', kindBytes, 0, 0, 0, 2, 'x'},
		"an unknown kind":              {1, 'a', 9, 0, 0, 0, 0},
		"an element that is truncated": {1, 'a', kindList, 0, 0, 0, 1, 0},
		"too deep":                     deep,
	} {
		if got, err := readTable(b, 0); err == nil {
			t.Errorf("%s: %v; want an error", name, got)
		}
	}
}

// FuzzCommandsAreOneZone checks that with any text from fields of an object, a command configures exactly one zone,
// with this name and the intended statements.
func FuzzCommandsAreOneZone(f *testing.F) {
	f.Add("example.org", "", "file.db", "k")
	f.Add("0/25.2.0.192.in-addr.arpa", "inside", "a b", `k"; }; };`)
	f.Add(`x"; }; zone "y`, "v { };", "\n", "#")
	f.Add("-clean", "-redirect", "//", "/*")
	f.Fuzz(func(t *testing.T, name, view, file, key string) {
		z := Zone{name, view}
		command, err := configCommand(
			"addzone", z,
			[]clause.Statement{clause.Of("type", "primary"), clause.Text("file", file), clause.Of("allow-update").With(clause.Of("key", key))},
		)
		if err != nil {
			return
		}

		// named parses the text after the verb like that after the word zone in named.conf.
		all, err := clause.Parse("zone " + strings.TrimPrefix(command, "addzone "))
		words := 2 // zone NAME
		if view != "" {
			words = 4 // zone NAME IN VIEW
		}
		if err != nil || len(all) != 1 {
			t.Fatalf("%q is read as %v, %v", command, all, err)
		}
		parsed := all[0]
		if len(parsed.Words) != words || len(parsed.Block) != 3 {
			t.Fatalf("%q is read as %v, want %d words and three statements", command, all, words)
		}
		if strings.ContainsAny(command, "\r\n\x00") {
			t.Errorf("%q has control characters", command)
		}
		fileStatement, allowUpdate := parsed.Block[1], parsed.Block[2]
		if fileStatement.Value() != file || allowUpdate.Block[0].Value() != key {
			t.Errorf("%q is read as %v", command, all)
		}

		args, err := z.arguments()
		if err != nil || len(strings.Fields(args)) != words-1 { // without the word zone
			t.Errorf("the zone is %q, %v", args, err)
		}
		if strings.ContainsAny(args, "{};\"#\\") || strings.HasPrefix(args, "-") {
			t.Errorf("the zone is %q, %v", args, err)
		}
	})
}
