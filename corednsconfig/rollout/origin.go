package rollout

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"github.com/miekg/dns"
)

// A zone often exists on the Internet, too, so an answer does not show by itself that its query was forwarded. The answers of the replicas
// and of the addresses that pods use are therefore compared with those that a trial pod gets from the upstreams directly.

// OtherAnswer is the reason of the condition Resolving if a name has another answer than at its upstreams. Only Apply repeats the test.
const OtherAnswer = "OtherAnswer"

// answers has the result of answerIn for each name that was answered.
type answers map[string]string

const valueSeparator = ", "

// answerIn returns the sorted values of the queried name. It omits what differs between two responses of one server: TTLs, the serial
// number, and the records behind a CNAME.
func answerIn(reply *dns.Msg, name string) string {
	var values []string
	for _, record := range reply.Answer {
		if !strings.EqualFold(record.Header().Name, name) {
			continue
		}
		value := strings.TrimPrefix(record.String(), record.Header().String())
		if soa, isSOA := record.(*dns.SOA); isSOA {
			value = fmt.Sprintf("soa %s %s %d %d %d", soa.Ns, soa.Mbox, soa.Refresh, soa.Retry, soa.Expire)
		}
		values = append(values, strings.ToLower(value))
	}
	if len(values) == 0 {
		return "no records"
	}
	slices.Sort(values)
	return strings.Join(values, valueSeparator)
}

// otherAnswers describes the names that a server in the cluster answers unlike all their upstreams, or returns "".
func (r *rollout) otherAnswers(byServer map[string]answers, byUpstream map[netip.AddrPort]answers) string {
	var problems []string
	for _, q := range r.questions() {
		var expected []string
		for _, upstream := range upstreamsOf(r.wish.Forwards, q.Zone) {
			expected = append(expected, byUpstream[upstream][q.Name])
		}
		for _, server := range slices.Sorted(maps.Keys(byServer)) {
			if got := byServer[server][q.Name]; hasOtherOrigin(got, expected) {
				problems = append(problems, fmt.Sprintf("%s has %.200s at %s, but %.200s at its upstream", q.Name, got, server, expected[0]))
				break
			}
		}
	}
	return joinProblems(problems)
}

// knowsAnswersOfUpstreams reports whether trial pods got an answer for every name from each of its upstreams.
func (r *rollout) knowsAnswersOfUpstreams(byUpstream map[netip.AddrPort]answers) bool {
	for upstream, queries := range r.questionsByUpstream() {
		if slices.ContainsFunc(queries, func(q question) bool { return byUpstream[upstream][q.Name] == "" }) {
			return false
		}
	}
	return true
}

// hasOtherOrigin reports whether an answer has no value in common with those of the upstreams, which may return a part of their addresses
// each time. It is false if one of the answers is unknown ("").
func hasOtherOrigin(answer string, ofUpstreams []string) bool {
	if answer == "" || len(ofUpstreams) == 0 || slices.Contains(ofUpstreams, "") {
		return false
	}
	var expected []string
	for _, ofUpstream := range ofUpstreams {
		expected = append(expected, strings.Split(ofUpstream, valueSeparator)...)
	}
	values := strings.Split(answer, valueSeparator)
	return !slices.ContainsFunc(values, func(value string) bool { return slices.Contains(expected, value) })
}

// digestOf returns a digest of the different answers, which does not depend on the names and the number of the replicas.
func digestOf(byReplica map[string]answers) string {
	var lines []string
	for _, all := range byReplica {
		for name, answer := range all {
			lines = append(lines, name+" "+answer)
		}
	}
	slices.Sort(lines)
	text := strings.Join(slices.Compact(lines), "\n")
	return fmt.Sprintf("%.8x", sha256.Sum256([]byte(text)))
}
