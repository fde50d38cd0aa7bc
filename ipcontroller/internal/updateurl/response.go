package updateurl

import (
	"cmp"
	"fmt"
	"net/http"
	"net/netip"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// longestPause limits Retry-After.
const longestPause = 24 * time.Hour

// outcome is the result of a call.
type outcome struct {
	state     State         // Accepted, Failed or Refused
	why       string        // never has text from the response, which may repeat the token
	pause     time.Duration // how long the service wants no call, not even for a new address
	isUnclear bool          // the call has failed, but the service may count it as an update
	ofAccount bool          // the refusal concerns all hosts
	hosts     []outcome     // of each host, if the service has refused some of them
}

// response is what a service has sent.
type response struct {
	status     int
	retryAfter string
	body       string
	path       string     // of the request
	ipv4       netip.Addr // in the request; zero if it has none
}

// outcome decides what a response to this request means.
func (t template) outcome(r response, now time.Time) outcome {
	r.body = strings.TrimSpace(strings.TrimPrefix(r.body, "\uFEFF"))
	o := r.outcomeOfStatus()
	switch text := t.outcomeOfText(r); {
	case o.state == Accepted:
		text.why = cmp.Or(text.why, o.why)
		o = text
	case text.state == Refused && r.canRefuse():
		o = text
	case text.pause > 0:
		o.why, o.pause = text.why, text.pause
	}
	if o.state == Failed {
		o.pause = max(o.pause, retryAfter(r.retryAfter, now))
	}
	return o
}

// outcomeOfStatus never returns a refusal, because any status can come from a proxy or a portal in front of the service.
func (r response) outcomeOfStatus() outcome {
	why := strings.TrimSpace(fmt.Sprintf("status %d %s", r.status, http.StatusText(r.status)))
	switch class := r.status / 100; {
	case class == 2:
		return outcome{state: Accepted, why: why}
	case class == 3:
		return outcome{state: Failed, why: why + " (redirects are not followed, so the Secret must have the final URL)"}
	case r.status == http.StatusInternalServerError && strings.HasSuffix(r.path, "/nic/update"): // No-IP's other form of 911
		return outcome{state: Failed, why: why, pause: outagePause}
	}
	return outcome{state: Failed, why: why}
}

// canRefuse reports whether the status is an error that does not ask for another attempt.
func (r response) canRefuse() bool {
	return r.status/100 == 4 && !slices.Contains([]int{http.StatusRequestTimeout, http.StatusTooEarly, http.StatusTooManyRequests}, r.status)
}

// outcomeOfText returns what the body means.
func (t template) outcomeOfText(r response) outcome {
	o, found := t.outcomeOfCodes(r.body)
	switch {
	case found && (o.state != Accepted || t.success == ""):
	case t.success != "" && strings.Contains(r.body, t.success):
		return outcome{state: Accepted}
	case t.success != "":
		return outcome{state: Failed, why: "the response lacks the text in the Secret's key success", isUnclear: true}
	case strings.HasPrefix(http.DetectContentType([]byte(r.body)), "text/html"):
		// A known service never accepts a call with a web page, so this is an outage.
		why := "the response is a web page, so the URL may be wrong, or its Secret may need the key success"
		return outcome{state: Failed, why: why, isUnclear: t.service.isLenient}
	default:
		if o, found = meaning(t.service.answers, r.body); !found {
			return unclear()
		}
	}
	if o.state == Accepted && !t.service.isLenient && r.hasOtherIPv4() {
		return outcome{state: Failed, why: "the service has stored another IPv4 address than that in the request", isUnclear: true}
	}
	return o
}

// hasOtherIPv4 reports whether the body has IPv4 addresses, but not that of the request.
func (r response) hasOtherIPv4() bool {
	found := regexp.MustCompile(`\b\d+\.\d+\.\d+\.\d+\b`).FindAllString(r.body, -1)
	return r.ipv4.IsValid() && len(found) > 0 && !slices.Contains(found, r.ipv4.String())
}

// outcomeOfCodes returns the outcome of a body with return codes, of which dyndns2 has one line for each host. found is false for others.
func (t template) outcomeOfCodes(body string) (worst outcome, found bool) {
	lines := strings.Split(body, "\n")
	hasLineForEachHost := t.service.hostList == "hostname" && len(lines) > 1 && len(lines) == len(t.hosts())
	severity := map[State]int{Accepted: 1, Failed: 2, Refused: 3}
	var all []outcome
	for _, line := range lines {
		o, isCode := outcomeOfCode(line)
		if !isCode && (!found || !hasLineForEachHost) {
			break
		}
		if !isCode {
			o = unclear()
		}
		if severity[o.state] > severity[worst.state] || o.state == worst.state && o.pause > worst.pause {
			worst, found = o, true
		}
		all = append(all, o)
	}
	if worst.state == Refused && hasLineForEachHost {
		worst.hosts, worst.ofAccount = all, false
	}
	return worst, found
}

// outcomeOfCode returns the outcome of a line that starts with a return code.
func outcomeOfCode(line string) (o outcome, isCode bool) {
	code, rest, _ := strings.Cut(strings.ToLower(strings.TrimSpace(line)), " ")
	o, isCode = returnCodes()[code]
	switch {
	case o.state == Accepted && rest == "127.0.0.1":
		return outcome{state: Refused, why: code + " (with 127.0.0.1, so the service has ignored the request)"}, true
	case rest != "" && (code == "unknown" || code == "abuse" && !strings.ContainsAny(rest, ".:")): // a sentence, such as "Unknown error"
		return outcome{}, false
	}
	return o, isCode
}

// retryAfter parses the header Retry-After, which has seconds or a date. It returns 0 for other values.
func retryAfter(header string, now time.Time) time.Duration {
	if seconds, err := strconv.ParseUint(header, 10, 64); err == nil {
		return time.Duration(min(seconds, uint64(longestPause/time.Second))) * time.Second
	}
	if at, err := http.ParseTime(header); err == nil {
		return min(max(at.Sub(now), 0), longestPause)
	}
	return 0
}
