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
		answers string // "a=A b/b1=-": provider a reports address A, and source b1 of provider b reports none
		need    int
		want    want
	}{
		{
			name:    "all agree",
			answers: "a=A b=A c=A d=A e=A", need: 3,
			want: want{
				status: detect.Verified, addr: A,
				voters: []string{"a", "b", "c", "d", "e"},
				agreed: 5, asked: 5, reason: "5 of 5 providers agree on " + A,
			},
		},
		{
			name:    "just enough",
			answers: "a=A b=A c=A d=- e=-", need: 3,
			want: want{
				status: detect.Verified, addr: A,
				voters: []string{"a", "b", "c"}, silent: []string{"d", "e"},
				agreed: 3, asked: 5, reason: "3 of 5 providers agree on " + A,
			},
		},
		{
			name:    "too few",
			answers: "a=A b=A c=- d=- e=-", need: 3,
			want: want{
				status: detect.Holding, addr: old,
				voters: []string{"a", "b"}, silent: []string{"c", "d", "e"},
				agreed: 2, asked: 5, reason: "2 of 5 providers agree on " + A + ", and 3 are needed",
			},
		},
		{
			name:    "no answers",
			answers: "a=- b=- c=- d=- e=-", need: 3,
			want: want{
				status: detect.Holding, addr: old,
				silent: []string{"a", "b", "c", "d", "e"},
				agreed: 0, asked: 5, reason: "none of 5 providers reported an address",
			},
		},
		{
			name:    "no sources",
			answers: "", need: 3,
			want: want{
				status: detect.Holding, addr: old,
				agreed: 0, asked: 0, reason: "none of 0 providers reported an address",
			},
		},
		{
			name:    "one dissents",
			answers: "a=A b=A c=A d=A e=B", need: 3,
			want: want{
				status: detect.Verified, addr: A,
				voters: []string{"a", "b", "c", "d"}, dissenters: []string{"e"},
				agreed: 4, asked: 5, reason: "4 of 5 providers agree on " + A,
			},
		},
		{
			name:    "two dissent, with different addresses",
			answers: "a=A b=A c=A d=B e=C", need: 3,
			want: want{
				status: detect.Verified, addr: A,
				voters: []string{"a", "b", "c"}, dissenters: []string{"d", "e"},
				agreed: 3, asked: 5, reason: "3 of 5 providers agree on " + A,
			},
		},
		{
			name:    "another address has two votes",
			answers: "a=A b=A c=A d=B e=B", need: 3,
			want: want{
				status: detect.Ambiguous, addr: old,
				voters: []string{"a", "b", "c"}, dissenters: []string{"d", "e"},
				agreed: 3, asked: 5, reason: "3 of 5 providers report " + A + ", but 2 report " + B,
			},
		},
		{
			name:    "two addresses without a quorum",
			answers: "a=A b=A c=B d=B e=-", need: 3,
			want: want{
				status: detect.Ambiguous, addr: old,
				voters: []string{"a", "b"}, dissenters: []string{"c", "d"}, silent: []string{"e"},
				agreed: 2, asked: 5, reason: "2 of 5 providers report " + A + ", but 2 report " + B,
			},
		},
		{
			name:    "all differ",
			answers: "a=A b=B c=C d=- e=-", need: 3,
			want: want{
				status: detect.Holding, addr: old,
				voters: []string{"c"}, dissenters: []string{"a", "b"}, silent: []string{"d", "e"},
				agreed: 1, asked: 5, reason: "1 of 5 providers agree on " + C + ", and 3 are needed",
			},
		},
		{
			name:    "many sources of one provider are one vote",
			answers: "a/a1=A a/a2=A a/a3=A a/a4=A b=-", need: 3,
			want: want{
				status: detect.Holding, addr: old,
				voters: []string{"a1", "a2", "a3", "a4"}, silent: []string{"b"},
				agreed: 1, asked: 2, reason: "1 of 2 providers agree on " + A + ", and 3 are needed",
			},
		},
		{
			name:    "one source of a provider is enough for its vote",
			answers: "a/a1=A a/a2=- b=A c=A", need: 3,
			want: want{
				status: detect.Verified, addr: A,
				voters: []string{"a1", "b", "c"}, silent: []string{"a2"},
				agreed: 3, asked: 3, reason: "3 of 3 providers agree on " + A,
			},
		},
		{
			name:    "a provider that contradicts itself has no vote",
			answers: "a/a1=A a/a2=B b=A c=A d=-", need: 3,
			want: want{
				status: detect.Holding, addr: old,
				voters: []string{"b", "c"}, dissenters: []string{"a1", "a2"}, silent: []string{"d"},
				agreed: 2, asked: 4, reason: "2 of 4 providers agree on " + A + ", and 3 are needed",
			},
		},
		{
			name:    "a provider that contradicts itself counts as a dissenter",
			answers: "a/a1=A a/a2=B b=A c=A d=A e=B", need: 3,
			want: want{
				status: detect.Ambiguous, addr: old,
				voters: []string{"b", "c", "d"}, dissenters: []string{"a1", "a2", "e"},
				agreed: 3, asked: 5, reason: "4 of 5 providers report " + A + ", but 2 report " + B,
			},
		},
		{
			name:    "a router has no vote",
			answers: "a=A b=A r/router=A", need: 3,
			want: want{
				status: detect.Holding, addr: old,
				voters: []string{"a", "b"},
				agreed: 2, asked: 2, reason: "2 of 2 providers agree on " + A + ", and 3 are needed",
			},
		},
		{
			name:    "routers cannot prevent a quorum",
			answers: "a=A b=A c=A r/router1=B s/router2=B", need: 3,
			want: want{
				status: detect.Verified, addr: A,
				voters: []string{"a", "b", "c"},
				agreed: 3, asked: 3, reason: "3 of 3 providers agree on " + A,
			},
		},
		{
			name:    "two of three",
			answers: "a=A b=A c=B", need: 2,
			want: want{
				status: detect.Verified, addr: A,
				voters: []string{"a", "b"}, dissenters: []string{"c"},
				agreed: 2, asked: 3, reason: "2 of 3 providers agree on " + A,
			},
		},
		{
			name:    "invalid addresses",
			answers: "a=10.0.0.1 b=10.0.0.1 c=10.0.0.1 d=2606:4700::1 e=2606:4700::1", need: 2,
			want: want{
				status: detect.Holding, addr: old,
				silent: []string{"a", "b", "c", "d", "e"},
				agreed: 0, asked: 5, reason: "none of 5 providers reported an address",
			},
		},
	} {
		expand := strings.NewReplacer("=A", "="+A, "=B", "="+B, "=C", "="+C)
		var answers []detect.Answer
		for f := range strings.FieldsSeq(tt.answers) {
			answers = append(answers, answer(expand.Replace(f)))
		}

		d := detect.Agree(answers, addr(old), detect.Rules{Family: detect.IPv4, Need: tt.need})
		got := want{
			status: d.Status, addr: d.Addr.String(),
			voters: names(d.Voters), dissenters: names(d.Dissenters), silent: names(d.Silent),
			agreed: d.Agreed, asked: d.Asked, reason: d.Reason,
		}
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
	const wrongA, wrongB, private, noAddress = "8.26.56.26", "8.26.56.27", "10.0.0.1", "-"
	choices := [5]string{siteIPv4, wrongA, wrongB, private, noAddress}
	rounds, verified := 0, 0
	for combination := range 3125 {
		answers, count := answersOfCombination(combination, choices)
		if wrongProviders := 5 - count[siteIPv4] - count[noAddress]; wrongProviders > 2 {
			continue
		}

		rounds++
		previous := addr("5.9.10.12")
		d := detect.Agree(answers, previous, detect.Rules{Family: detect.IPv4, Need: 3})
		twoAgreeOnWrongAddress := count[wrongA] == 2 || count[wrongB] == 2
		want, wantAddr := detect.Holding, previous
		switch {
		case twoAgreeOnWrongAddress && count[siteIPv4] >= 2: // two addresses have several votes
			want = detect.Ambiguous
		case count[siteIPv4] >= 3:
			want, wantAddr = detect.Verified, addr(siteIPv4)
		}
		if d.Status != want || d.Addr != wantAddr {
			t.Fatalf("%v: %s %v, want %s", count, d.Status, d.Addr, want)
		}
		if d.Status == detect.Verified {
			verified++
		}
	}

	// The loop must have checked every combination with up to two wrong providers.
	const (
		wrong     = 3 // possible answers of a wrong provider
		honest    = 2 // possible answers of another provider: the right address, or none
		noneWrong = honest * honest * honest * honest * honest
		oneWrong  = 5 * wrong * honest * honest * honest * honest // any of 5 providers
		twoWrong  = 10 * wrong * wrong * honest * honest * honest // any of 10 pairs
	)
	if rounds != noneWrong+oneWrong+twoWrong || verified == 0 {
		t.Errorf("%d rounds, %d verified: some were left out", rounds, verified)
	}
}

// answersOfCombination returns the answers of five providers, and how often each choice occurs. Written in base 5, combination has one
// digit for each provider, which is the index of its choice.
func answersOfCombination(combination int, choices [5]string) (answers []detect.Answer, count map[string]int) {
	count = map[string]int{}
	for i := range 5 {
		choice := choices[combination%5]
		combination /= 5
		count[choice]++
		answers = append(answers, answer(fmt.Sprintf("op%d=%s", i, choice)))
	}
	return answers, count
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
	d := detect.Agree(answers, netip.Addr{}, detect.Rules{Family: detect.IPv4, Need: 3})
	if d.Status != detect.Holding || d.Addr.IsValid() {
		t.Errorf("got %+v", d)
	}
}
