package pihole

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
)

// relay passes the provider's calls on to Pi-hole. The provider's own client cannot be replaced, and is not fit to run unattended: it has
// no timeout, never logs out, repeats a call with the ID of the ended session, and only reads the first name of a line.
type relay struct{ pihole *session }

// list is one of Pi-hole's lists of records.
type list struct {
	key   string                     // below config.dns
	split func(line string) []string // returns one line for each name
}

func newRelay(pihole *session) http.Handler {
	r, mux := relay{pihole}, http.NewServeMux()
	for _, l := range []list{{"hosts", splitHosts}, {"cnameRecords", splitAliases}} {
		mux.Handle("GET "+l.path(), handler(l, r.read))
		mux.Handle("PUT "+l.path()+"/{line}", handler(l, r.write))
		mux.Handle("DELETE "+l.path()+"/{line}", handler(l, r.write))
	}
	return mux
}

func (l list) path() string { return "/api/config/dns/" + l.key }

// handler reports errors in Pi-hole's format, so that the provider logs them.
func handler(l list, respond func(*http.Request, list) (response, error)) http.HandlerFunc {
	return func(w http.ResponseWriter, request *http.Request) {
		r, err := respond(request, l)
		if err != nil {
			r.status = http.StatusBadGateway
			r.body, _ = json.Marshal(map[string]map[string]string{"error": {"key": "pihole", "message": err.Error()}}) // strings cannot fail
		}
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(r.status)
		_, _ = w.Write(r.body)
	}
}

// read responds with a list that has one name in each line.
func (r relay) read(request *http.Request, l list) (response, error) {
	lines, err := r.lines(request, l)
	if err != nil {
		return response{}, err
	}
	body, err := json.Marshal(map[string]any{"config": map[string]any{"dns": map[string][]string{l.key: lines}}})
	return response{http.StatusOK, body}, err
}

// write adds or deletes a line. The provider ignores that a line is missing, and would then add a second address to a name.
func (r relay) write(request *http.Request, l list) (response, error) {
	written, err := r.pihole.call(request.Context(), request.Method, request.URL.EscapedPath())
	if err != nil || written.status != http.StatusNotFound {
		return written, err
	}
	lines, err := r.lines(request, l)
	line := request.PathValue("line")
	if slices.ContainsFunc(lines, func(other string) bool { return strings.EqualFold(other, line) }) {
		err = fmt.Errorf("%q is in a line that was written by hand: remove it in Pi-hole's setting dns.%s", line, l.key)
	}
	return written, err
}

// lines returns the split lines of a list, or an error if Pi-hole's response does not have the list.
func (r relay) lines(request *http.Request, l list) ([]string, error) {
	listed, err := r.pihole.call(request.Context(), http.MethodGet, l.path())
	if err != nil {
		return nil, err
	}
	if listed.status != http.StatusOK {
		return nil, fmt.Errorf("status %d for %s, which Pi-hole has since version 6: %.200q", listed.status, l.path(), listed.body)
	}
	var result struct {
		Config struct{ DNS map[string][]string }
	}
	if json.Unmarshal(listed.body, &result) != nil || result.Config.DNS[l.key] == nil {
		return nil, errors.New("the response is no list of Pi-hole 6: check --pihole-server")
	}
	var lines []string
	for _, line := range result.Config.DNS[l.key] {
		lines = append(lines, l.split(line)...)
	}
	slices.Sort(lines)
	return slices.Compact(lines), nil
}

// splitHosts splits a line such as "10.0.0.5 nas nas.example.org # comment".
func splitHosts(line string) (lines []string) {
	line, _, _ = strings.Cut(line, "#")
	fields := strings.Fields(line)
	for i := 1; i < len(fields); i++ {
		lines = append(lines, fields[0]+" "+fields[i])
	}
	return lines
}

// splitAliases splits a line such as "a.example.org,b.example.org,nas.example.org,300", in which the TTL is optional.
func splitAliases(line string) (lines []string) {
	fields := strings.Split(strings.ReplaceAll(line, " ", ""), ",")
	target := len(fields) - 1
	if _, err := strconv.Atoi(fields[target]); err == nil && target > 1 {
		target--
	}
	for _, name := range fields[:target] {
		lines = append(lines, name+","+strings.Join(fields[target:], ","))
	}
	return lines
}
