package updateurl

import (
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/netip"
	"net/url"
	"strings"
	"testing"
	"time"
)

// model is a service with one name. Its rules do not come from the table that is tested.
type model struct {
	name   string
	expiry time.Duration // of a name without updates
	abuse  time.Duration // an update without a change is abuse within this time after the last one
	read   func(query url.Values) (values []string, answer string)

	outage    int                 // the status that it returns, 0 for no connection, or 200 if it works
	records   map[bool]netip.Addr // by whether it is IPv6
	updated   map[bool]time.Time  // also by family
	calls     int
	unchanged int
	silence   time.Duration // the longest time without an update
	delay     time.Duration // the longest time from the end of an event until the records were right
}

func models(connection func() netip.Addr) []*model {
	reads := func(answer string, names ...string) func(url.Values) ([]string, string) {
		return func(query url.Values) (values []string, _ string) {
			for _, name := range names {
				values = append(values, query.Get(name))
			}
			return values, answer
		}
	}
	const month = 30 * day
	return []*model{
		{name: "dy.fi", expiry: 7 * day, abuse: 5 * day, read: func(url.Values) ([]string, string) {
			return []string{connection().String()}, "good"
		}},
		{name: "deSEC", expiry: 211 * day, abuse: day, read: func(query url.Values) ([]string, string) {
			if query.Get("myipv4") == "" || query.Get("myipv6") == "" {
				return []string{"delete"}, "good"
			}
			return []string{query.Get("myipv4"), query.Get("myipv6")}, "good"
		}},
		{name: "No-IP", expiry: month, abuse: 7 * day, read: func(query url.Values) ([]string, string) {
			return strings.Split(query.Get("myip"), ","), "good"
		}},
		{name: "Dynu", expiry: month, abuse: 7 * day, read: reads("good", "myip", "myipv6")},
		{name: "DuckDNS", expiry: month, abuse: 7 * day, read: reads("OK", "ip", "ipv6")},
		{name: "Hurricane Electric", expiry: month, abuse: 7 * day, read: reads("good", "myip")},
		{name: "Namecheap", expiry: month, abuse: 7 * day, read: reads("<ErrCount>0</ErrCount>", "ip")},
	}
}

// serve answers a call, and fails the test if the call is abuse, or comes too late.
func (m *model) serve(t *testing.T, r *http.Request) (status int, answer string) {
	now := time.Now()
	m.calls++
	switch m.outage {
	case http.StatusOK:
	case http.StatusAccepted:
		return http.StatusOK, "<html>We are back soon</html>"
	default:
		return m.outage, "not now"
	}
	values, answer := m.read(r.URL.Query())
	isAbuse := true
	for _, value := range values {
		if value == "delete" {
			t.Errorf("%s: %s deletes a record", m.name, r.URL.RawQuery)
		}
		if a, err := netip.ParseAddr(value); err == nil {
			isAbuse = isAbuse && m.records[a.Is6()] == a && now.Sub(m.updated[a.Is6()]) < m.abuse
			if m.records[a.Is6()] == a && a.Is4() {
				m.unchanged++
			}
			if last := m.updated[a.Is6()]; !last.IsZero() {
				m.silence = max(m.silence, now.Sub(last))
			}
			m.records[a.Is6()], m.updated[a.Is6()] = a, now
		}
	}
	if isAbuse {
		t.Errorf("%s: %s at %s is abuse", m.name, r.URL.RawQuery, now)
	}
	return http.StatusOK, answer
}

func (m *model) follows(site addresses) bool {
	hasIPv6 := m.name != "dy.fi" && m.name != "Namecheap" && site.IPv6.IsValid()
	return m.records[false] == site.IPv4 && (!hasIPv6 || m.records[true] == site.IPv6)
}

// year is a lab with model services.
type year struct {
	*lab
	models   []*model
	random   *rand.Rand
	changes  int // of the IPv4 address
	messages []string
}

func (y *year) renumber() {
	y.changes++
	y.site.IPv4 = y.site.IPv4.Next()
	if y.site.IPv6.IsValid() {
		y.site.IPv6 = y.site.IPv6.Next()
	}
}

func (y *year) upTo(d time.Duration) time.Duration {
	return time.Minute + time.Duration(y.random.Int64N(int64(d)))
}

// event causes a trouble, and ends it. It returns how soon all services must have the site's addresses after that.
func (y *year) event(kind int, isStable bool) time.Duration {
	renumber := y.renumber
	if isStable {
		renumber = func() {}
	}
	switch kind {
	case 0:
		y.powerOff()
		y.after(y.upTo(day), renumber)
		y.change(0, func() {})
		y.powerOn()
	case 1:
		y.change(0, renumber)
	case 2: // IPv6 is lost for a while, and returns with a new prefix if IPv4 has changed
		former := y.site.IPv6
		y.change(y.upTo(time.Hour), func() { y.site.IPv6 = netip.Addr{} })
		y.change(y.upTo(2*day), renumber)
		y.change(0, func() { y.site.IPv6 = map[bool]netip.Addr{true: former, false: former.Next()}[isStable] })
	default:
		m, length := y.models[y.random.IntN(len(y.models))], y.upTo(10*time.Hour)
		statuses := []int{0, http.StatusNotFound, http.StatusForbidden, http.StatusBadGateway, http.StatusFound, http.StatusAccepted}
		before := m.calls
		y.change(length, func() {
			m.outage = statuses[y.random.IntN(len(statuses))]
			renumber()
		})
		y.after(0, func() { m.outage = http.StatusOK })
		if calls := m.calls - before; calls > 2*(5+int(length/usualRetry)) { // two, for one call per family
			y.t.Errorf("%s: %d calls in an outage of %s", m.name, calls, length)
		}
		return lastRetry + 2*time.Minute
	}
	return time.Minute
}

func TestAYearNeedsNoAttention(t *testing.T) {
	inLab(t, func(l *lab) {
		y := &year{lab: l, random: rand.New(rand.NewPCG(1, 2))}
		y.models = models(func() netip.Addr { return l.site.IPv4 })
		byServer := map[string]*model{}
		for i, m := range y.models {
			m.outage, m.records, m.updated = http.StatusOK, map[bool]netip.Addr{}, map[bool]time.Time{}
			l.add(fmt.Sprint("url", i), example(m.name), "")
			byServer[strings.Split(example(m.name), "/")[2]] = m
		}
		l.add("ntfy", "https://ntfy.sh/topic", "Now at {ipv4}")
		l.serve = func(r *http.Request, body string) (int, string) {
			if m := byServer[r.URL.Host]; m != nil {
				return m.serve(l.t, r)
			}
			y.messages = append(y.messages, strings.Split(body, "\n")...)
			return http.StatusOK, "{}"
		}
		l.powerOn()

		events, start := map[int]int{}, time.Now()
		for time.Since(start) < 365*day {
			l.wait(y.upTo(8 * day))
			kind := y.random.IntN(5)
			events[min(kind, 3)]++
			limit := y.event(kind, time.Since(start) > 140*day) // the address then stays for longer than any service keeps a name
			for ended := time.Now(); y.lag(ended); l.wait(checkInterval) {
				if time.Since(ended) > limit {
					l.t.Fatalf("%s after event %d, a service lacks %s: %v", limit, kind, l.site, l.stored.Data)
				}
			}
		}
		l.wait(time.Hour)
		l.powerOff()
		l.t.Logf("%d power cuts, %d losses of IPv6, %d outages, %d new addresses", events[0], events[2], events[3], y.changes)
		y.check()
	})
}

// lag reports whether a service lacks the site's addresses.
func (y *year) lag(since time.Time) (lags bool) {
	y.after(0, func() {
		for _, m := range y.models {
			if !m.follows(y.site) {
				lags, m.delay = true, max(m.delay, time.Since(since)+checkInterval)
			}
		}
	})
	return lags
}

func (y *year) check() {
	for _, m := range y.models {
		for _, at := range m.updated {
			m.silence = max(m.silence, time.Since(at))
		}
		y.t.Logf("%-18s %4d calls, %2d without a change, longest silence %4.1f days, longest delay %s",
			m.name, m.calls, m.unchanged, m.silence.Hours()/24, m.delay)
		if m.silence >= m.expiry {
			y.t.Errorf("%s: the name has expired", m.name)
		}
	}
	isFailing, addresses, failures := map[string]bool{}, 0, 0
	for _, message := range y.messages {
		subject, _, fails := strings.Cut(strings.TrimSuffix(message, " works again."), " fails: ")
		switch {
		case strings.HasPrefix(message, "Now at"):
			addresses++
		case isFailing[subject] == fails:
			y.t.Errorf("%q is no news", message)
		case fails:
			failures++
		}
		isFailing[subject] = fails
	}
	y.t.Logf("%d messages with an address, %d about a failure", addresses, failures)
	if addresses != y.changes+1 || failures == 0 || len(y.messages) != addresses+2*failures {
		y.t.Errorf("want a message for each address, failure and recovery: %q", y.messages)
	}
}
