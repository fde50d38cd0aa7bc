package detect_test

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"pgregory.net/rapid"

	"github.com/spokedns/spokedns/ipcontroller/detect"
)

// answer returns the answer of a source in the form "provider/name=address". "-" means no address. A name that begins with "router" is a
// router.
func answer(text string) detect.Answer {
	who, reported, _ := strings.Cut(text, "=")
	op, name, named := strings.Cut(who, "/")
	if !named {
		name = op
	}
	a := detect.Answer{Source: detect.Identity{Name: name, Operator: op, Via: detect.ViaHTTPS}}
	if strings.HasPrefix(name, "router") {
		a.Source.Via = detect.ViaRouter
	}
	if reported == "-" {
		a.Err = &detect.Error{Kind: detect.NoAnswer}
		return a
	}
	a.Addr = addr(reported)
	return a
}

func names(ids []detect.Identity) []string {
	var out []string
	for _, id := range ids {
		out = append(out, id.Name)
	}
	return out
}

func TestAgree(t *testing.T) {
	const A, B, C, old = "8.26.56.26", "93.184.215.14", "5.9.10.11", "5.9.10.12"
	type want struct {
		status             detect.Status
		addr               string
		voters, dissenters []string
		silent             []string
		agreed, asked      int
		reason             string
	}
	for _, tt := range []struct {
		name    string
		answers string
		need    int
		want    want
	}{
		{"all agree", "a=A b=A c=A d=A e=A", 3,
			want{detect.Verified, A, []string{"a", "b", "c", "d", "e"}, nil, nil, 5, 5, "5 of 5 providers agree on " + A}},
		{"just enough", "a=A b=A c=A d=- e=-", 3,
			want{detect.Verified, A, []string{"a", "b", "c"}, nil, []string{"d", "e"}, 3, 5, "3 of 5 providers agree on " + A}},
		{"too few", "a=A b=A c=- d=- e=-", 3,
			want{detect.Holding, old, []string{"a", "b"}, nil, []string{"c", "d", "e"}, 2, 5,
				"2 of 5 providers agree on " + A + ", and 3 are needed"}},
		{"no answers", "a=- b=- c=- d=- e=-", 3,
			want{detect.Holding, old, nil, nil, []string{"a", "b", "c", "d", "e"}, 0, 5, "none of 5 providers reported an address"}},
		{"no sources", "", 3, want{detect.Holding, old, nil, nil, nil, 0, 0, "none of 0 providers reported an address"}},
		{"one dissents", "a=A b=A c=A d=A e=B", 3,
			want{detect.Verified, A, []string{"a", "b", "c", "d"}, []string{"e"}, nil, 4, 5, "4 of 5 providers agree on " + A}},
		{"two dissent, with different addresses", "a=A b=A c=A d=B e=C", 3,
			want{detect.Verified, A, []string{"a", "b", "c"}, []string{"d", "e"}, nil, 3, 5, "3 of 5 providers agree on " + A}},
		{"another address has two votes", "a=A b=A c=A d=B e=B", 3,
			want{detect.Ambiguous, old, []string{"a", "b", "c"}, []string{"d", "e"}, nil, 3, 5,
				"3 of 5 providers report " + A + ", but 2 report " + B}},
		{"two addresses without a quorum", "a=A b=A c=B d=B e=-", 3,
			want{detect.Ambiguous, old, []string{"a", "b"}, []string{"c", "d"}, []string{"e"}, 2, 5,
				"2 of 5 providers report " + A + ", but 2 report " + B}},
		{"all differ", "a=A b=B c=C d=- e=-", 3,
			want{detect.Holding, old, []string{"c"}, []string{"a", "b"}, []string{"d", "e"}, 1, 5,
				"1 of 5 providers agree on " + C + ", and 3 are needed"}},
		{"many sources of one provider are one vote", "a/a1=A a/a2=A a/a3=A a/a4=A b=-", 3,
			want{detect.Holding, old, []string{"a1", "a2", "a3", "a4"}, nil, []string{"b"}, 1, 2,
				"1 of 2 providers agree on " + A + ", and 3 are needed"}},
		{"one source of a provider is enough for its vote", "a/a1=A a/a2=- b=A c=A", 3,
			want{detect.Verified, A, []string{"a1", "b", "c"}, nil, []string{"a2"}, 3, 3, "3 of 3 providers agree on " + A}},
		{"a provider that contradicts itself has no vote", "a/a1=A a/a2=B b=A c=A d=-", 3,
			want{detect.Holding, old, []string{"b", "c"}, []string{"a1", "a2"}, []string{"d"}, 2, 4,
				"2 of 4 providers agree on " + A + ", and 3 are needed"}},
		{"a provider that contradicts itself counts as a dissenter", "a/a1=A a/a2=B b=A c=A d=A e=B", 3,
			want{detect.Ambiguous, old, []string{"b", "c", "d"}, []string{"a1", "a2", "e"}, nil, 3, 5,
				"4 of 5 providers report " + A + ", but 2 report " + B}},
		{"a router has no vote", "a=A b=A r/router=A", 3,
			want{detect.Holding, old, []string{"a", "b"}, nil, nil, 2, 2, "2 of 2 providers agree on " + A + ", and 3 are needed"}},
		{"routers cannot prevent a quorum", "a=A b=A c=A r/router1=B s/router2=B", 3,
			want{detect.Verified, A, []string{"a", "b", "c"}, nil, nil, 3, 3, "3 of 3 providers agree on " + A}},
		{"two of three", "a=A b=A c=B", 2,
			want{detect.Verified, A, []string{"a", "b"}, []string{"c"}, nil, 2, 3, "2 of 3 providers agree on " + A}},
		{"invalid addresses", "a=10.0.0.1 b=10.0.0.1 c=10.0.0.1 d=2606:4700::1 e=2606:4700::1", 2,
			want{detect.Holding, old, nil, nil, []string{"a", "b", "c", "d", "e"}, 0, 5, "none of 5 providers reported an address"}},
	} {
		var answers []detect.Answer
		for f := range strings.FieldsSeq(tt.answers) {
			answers = append(answers, answer(strings.NewReplacer("=A", "="+A, "=B", "="+B, "=C", "="+C).Replace(f)))
		}
		d := detect.Agree(answers, addr(old), detect.Rules{Family: detect.IPv4, Need: tt.need})
		got := want{d.Status, d.Addr.String(), names(d.Voters), names(d.Dissenters), names(d.Silent), d.Agreed, d.Asked, d.Reason}
		if diff := cmp.Diff(tt.want, got, cmp.AllowUnexported(want{})); diff != "" {
			t.Errorf("%s (-want +got):\n%s", tt.name, diff)
		}
		if d.Need != tt.need {
			t.Errorf("%s: Need is %d", tt.name, d.Need)
		}
		slices.Reverse(answers)
		again := detect.Agree(answers, addr(old), detect.Rules{Family: detect.IPv4, Need: tt.need})
		if diff := cmp.Diff(d, again, cmpopts.EquateComparable(netip.Addr{})); diff != "" {
			t.Errorf("%s: the result depends on the order:\n%s", tt.name, diff)
		}
	}
}

// The test covers all 3,125 combinations of five providers that report the right address, one of three wrong ones, or none. With up to
// two wrong providers, no wrong address is verified. Two that report the same wrong address can only prevent a quorum.
func TestTwoOfFiveProvidersCannotVerifyAWrongAddress(t *testing.T) {
	reported := []string{siteIPv4, "8.26.56.26", "8.26.56.27", "10.0.0.1", "-"}
	rounds, verified := 0, 0
	for code := range 3125 {
		var answers []detect.Answer
		count := map[string]int{}
		for i, c := 0, code; i < 5; i, c = i+1, c/5 {
			count[reported[c%5]]++
			answers = append(answers, answer(fmt.Sprintf("op%d=%s", i, reported[c%5])))
		}
		if wrongProviders := 5 - count[siteIPv4] - count["-"]; wrongProviders > 2 {
			continue
		}
		rounds++
		previous := addr("5.9.10.12")
		d := detect.Agree(answers, previous, detect.Rules{Family: detect.IPv4, Need: 3})
		want := detect.Verified
		switch {
		case count[reported[1]] == 2 || count[reported[2]] == 2:
			want = detect.Holding
			if count[siteIPv4] >= 2 {
				want = detect.Ambiguous
			}
		case count[siteIPv4] < 3:
			want = detect.Holding
		}
		if d.Status != want || (d.Status == detect.Verified && d.Addr != addr(siteIPv4)) || (d.Status != detect.Verified && d.Addr != previous) {
			t.Fatalf("%v: %s %v, want %s", count, d.Status, d.Addr, want)
		}
		if d.Status == detect.Verified {
			verified++
		}
	}
	if rounds != 32+5*3*16+10*9*8 || verified == 0 {
		t.Errorf("%d rounds, %d verified: some were left out", rounds, verified)
	}
}

// With any number of providers and sources, a wrong address is not verified if fewer providers report it than must agree.
func TestAgreeProperties(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		providers := rapid.IntRange(1, 9).Draw(t, "providers")
		need := rapid.IntRange(1, 6).Draw(t, "need")
		wrongProviders := rapid.IntRange(0, need-1).Draw(t, "liars")
		wrongAnswers := []string{"8.26.56.26", "8.26.56.27", "8.26.56.28", "127.0.0.1", "2606:4700::1111", "-"}
		var answers []detect.Answer
		for i := range providers {
			for j := range rapid.IntRange(1, 3).Draw(t, "sources") {
				reported := rapid.SampledFrom([]string{siteIPv4, "-"}).Draw(t, "honest")
				if i < wrongProviders {
					reported = rapid.SampledFrom(append(wrongAnswers, siteIPv4)).Draw(t, "answer wrongly")
				}
				answers = append(answers, answer(fmt.Sprintf("op%d/s%d.%d=%s", i, i, j, reported)))
			}
		}
		var previous netip.Addr
		if rapid.Bool().Draw(t, "known") {
			previous = addr("5.9.10.12")
		}
		rules := detect.Rules{Family: detect.IPv4, Need: need}
		d := detect.Agree(answers, previous, rules)
		if d.Status == detect.Verified && d.Addr != addr(siteIPv4) {
			t.Fatalf("the wrong address %v was verified", d.Addr)
		}
		if d.Status != detect.Verified && d.Addr != previous {
			t.Fatalf("%s with %v instead of %v", d.Status, d.Addr, previous)
		}
		if len(d.Voters)+len(d.Dissenters)+len(d.Silent) != len(answers) || d.Reason == "" {
			t.Fatalf("sources got lost: %+v", d)
		}
		if d.Status == detect.Verified && d.Agreed < need {
			t.Fatalf("verified by %d of %d", d.Agreed, need)
		}
		shuffled := rapid.Permutation(answers).Draw(t, "order")
		if again := detect.Agree(shuffled, previous, rules); !cmp.Equal(d, again, cmpopts.EquateComparable(netip.Addr{})) {
			t.Fatalf("the result depends on the order: %+v, %+v", d, again)
		}
		// More answers from the same provider do not change the votes.
		again := detect.Agree(append(answers, answers...), previous, rules)
		if again.Status != d.Status || again.Agreed != d.Agreed || again.Addr != d.Addr {
			t.Fatalf("repeated answers change the result: %+v, %+v", d, again)
		}
	})
}

func TestAnErrorIsNoVoteEvenWithAnAddress(t *testing.T) {
	var answers []detect.Answer
	for i := range 5 {
		a := answer(fmt.Sprintf("op%d=%s", i, siteIPv4))
		a.Err = errors.New("of another type")
		answers = append(answers, a)
	}
	if d := detect.Agree(answers, netip.Addr{}, detect.Rules{Family: detect.IPv4, Need: 3}); d.Status != detect.Holding || d.Addr.IsValid() {
		t.Errorf("got %+v", d)
	}
}
