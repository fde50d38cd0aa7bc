package updateurl

import (
	"regexp"
	"time"
)

// outagePause is what dyndns2 demands after 911.
const outagePause = 30 * time.Minute

// answer is a text that a service can send, with its meaning.
type answer struct {
	pattern string // a regular expression that ignores case
	outcome
}

func success(pattern, why string) answer { return answer{pattern, outcome{state: Accepted, why: why}} }
func failure(pattern, why string) answer { return answer{pattern, outcome{state: Failed, why: why}} }
func refusal(pattern, why string) answer { return answer{pattern, outcome{state: Refused, why: why}} }

// meaning returns the outcome of the first answer that matches a text.
func meaning(answers []answer, text string) (o outcome, found bool) {
	for _, a := range answers {
		if regexp.MustCompile("(?i)" + a.pattern).MatchString(text) {
			return a.outcome, true
		}
	}
	return outcome{}, false
}

// returnCodes returns the outcomes of the words with which dyndns2 and DuckDNS start a line.
func returnCodes() map[string]outcome {
	codes := map[string]outcome{
		"good": {state: Accepted, why: "good"}, "nochg": {state: Accepted, why: "nochg"}, "ok": {state: Accepted, why: "OK"},
		"ko":          {state: Refused, why: "KO (the token or the domain is wrong)"},
		"servererror": {state: Failed, why: "servererror"},
	}
	add := func(o outcome, explanation string, words ...string) {
		for _, word := range words {
			o.why = word + " (" + explanation + ")"
			codes[word] = o
		}
	}
	ofHost, ofAccount := outcome{state: Refused}, outcome{state: Refused, ofAccount: true}
	add(outcome{state: Failed, pause: outagePause}, "the service has an outage", "911", "dnserr")
	add(ofHost, "the account has no such host", "nohost", "!yours", "!active")
	add(ofHost, "the host name is missing or incomplete", "notfqdn")
	add(ofHost, "the URL has too many hosts", "numhost")
	add(ofHost, "the service has blocked the host or the account", "abuse")
	add(ofAccount, "the user name or the password is wrong", "badauth")
	add(ofAccount, "the request needs a paid account", "!donator")
	add(ofAccount, "the service does not accept this client or this request", "badagent", "badsys", "unknown")
	return codes
}

// commonErrors returns the ways in which any service can report an error with the status 200. A message that a service repeats in its
// response matches none of them.
func commonErrors() []answer {
	inJSON := `"(ok|success)"\s*:\s*false|"errors?"\s*:\s*(true|"[^"]|\{\s*"|\[\s*["{])|"(status|result)"\s*:\s*"(error|fail)`
	return []answer{{`^(error|fail)|<ErrCount>[1-9]|` + inJSON, outcome{state: Failed, why: "the service reports an error", isUnclear: true}}}
}

// commonWords returns how services that are not known usually report a success. Negative words come first, as in "not updated".
func commonWords() []answer {
	return []answer{
		success(`^\{`, ""),
		{`\b(errors?|fail\w*|invalid|denied|wrong|unable|not (ok|good|updated|success\w*))\b`, unclear()},
		success(`^$|\b(good|nochg|ok|success\w*|updated|unchanged|no ?change|not changed|noerror)\b`, ""),
	}
}

// unclear returns the outcome of a response that may or may not mean success.
func unclear() outcome {
	return outcome{
		state: Failed, isUnclear: true,
		why: "the response is not known to mean success (if it does, put a word of it into the Secret's key success)",
	}
}
