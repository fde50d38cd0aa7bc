package updateurl

import (
	"io"
	"net/netip"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/spokedns/spokedns/ipcontroller/wanip"
)

const token = "s3cr3t-t0ken"

var (
	first4, second4 = netip.MustParseAddr("5.9.10.11"), netip.MustParseAddr("5.9.10.12")
	first6, second6 = netip.MustParseAddr("2620:fe::10"), netip.MustParseAddr("2620:fe::11")
)

func secretWith(keysAndValues ...string) *corev1.Secret {
	s := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{UID: "uid"}, Data: map[string][]byte{}}
	for i := 0; i < len(keysAndValues); i += 2 {
		s.Data[keysAndValues[i]] = []byte(keysAndValues[i+1])
	}
	return s
}

func mustTemplate(t *testing.T, s *corev1.Secret, post string) template {
	t.Helper()
	parsed, err := newTemplate(s, Target{Post: post})
	if err != nil {
		t.Fatal(err)
	}
	return parsed
}

func TestTargets(t *testing.T) {
	got, err := ParseTargets([]string{"duckdns", `chat={"text": "a={ipv4}"}`, "a", "b", "c"}, []string{"a=6d", "b=12h", "c=never"})
	want := []Target{{"duckdns", "", 0}, {"chat", `{"text": "a={ipv4}"}`, 0}, {"a", "", 6 * day}, {"b", "", day / 2}, {"c", "", Never}}
	if diff := cmp.Diff(want, got); diff != "" || err != nil {
		t.Error(diff, err)
	}
	for want, values := range map[string][]string{
		"item 2: must start with the name of a Secret":    {"a", "https://a.example/" + token},
		`"a": must be listed only once`:                   {"a", "a=text"},
		`"a": placeholder {ip}: must be {ipv4} or {ipv6}`: {"a=now {ip}"},
	} {
		if _, err := ParseTargets(values, nil); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), token) {
			t.Errorf("%q: %v, want %s", values, err, want)
		}
	}
}

func TestInvalidRefreshes(t *testing.T) {
	for _, value := range []string{"a", "a=", "a=5m", "a=0d", "a=-1h", "a=1.5d", "a=999999999999d", "b=1d", "https://a.example/" + token} {
		_, err := ParseTargets([]string{"a"}, []string{value})
		if err == nil || !strings.HasPrefix(err.Error(), "--update-url-refresh: ") || strings.Contains(err.Error(), token) {
			t.Errorf("%q: %v", value, err)
		}
	}
}

// Another fingerprint would repeat each message and each refused call after an upgrade.
func TestFingerprintIsThatOfStoredRecords(t *testing.T) {
	secret := secretWith("url", "https://api.dynu.com/nic/update?hostname=a&myip={ipv4},{ipv6}", "username", "u", "password", "p")
	if got, err := newTemplate(secret, Target{Refresh: day}); err != nil || got.fingerprint != "53300c083ef0f999" {
		t.Error(got.fingerprint, err)
	}
}

func TestSecretsAsPeopleMakeThem(t *testing.T) {
	const url = "https://a.example/?ip={ipv4}"
	utf16 := "\xFF\xFE" + strings.Join(strings.Split(url+"\r\n", ""), "\x00") + "\x00"
	want := mustTemplate(t, secretWith("url", url, "password", "p"), "")
	for _, text := range []string{url + "\n", url + "\r\n", "\uFEFF" + url, " " + url + "\n\n", utf16, "https://a.example/?ip=%7Bipv4%7D"} {
		if got := mustTemplate(t, secretWith("url", text, "password", "p\r\n"), ""); got.url != url || got.fingerprint != want.fingerprint {
			t.Errorf("%q: %+v", text, got)
		}
	}
}

func TestInvalidSecretsAreDescribedWithoutTheirValues(t *testing.T) {
	for url, want := range map[string]string{
		"":                                        "key url: is missing",
		token:                                     "must start with https://",
		"ftp://a.example/" + token:                "must start with https://",
		"https:///" + token:                       "and a host",
		"https://a.example/\n" + token:            "one URL on one line",
		"https://u:" + token + "/@a.example/":     "keys username and password",
		"https://u:12#" + token + "@a.example/":   "keys username and password",
		"https://{ipv4}/" + token:                 "must be a valid URL",
		"https://a.example/?t={" + token + "}":    "no other placeholders",
		"https://a.example/?ip=<ipaddr>&" + token: "no other placeholders",
		"https://a.example/?ip=%IP%&" + token:     "no other placeholders",
		"https://a.example/?ip=[IP]&" + token:     "no other placeholders",
		"https://a.example/?ip=__MYIP__&" + token: "no other placeholders",
	} {
		_, err := newTemplate(secretWith("url", url), Target{})
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), token) {
			t.Errorf("%q: %v, want %s", url, err, want)
		}
	}
	if _, err := newTemplate(secretWith("url", "https://a.example", "ca.crt", "x"), Target{}); err == nil {
		t.Error("an invalid CA is accepted")
	}
}

func TestFingerprintDependsOnTheRequestAndTheUID(t *testing.T) {
	const url = "https://a.example/"
	createdAgain := secretWith("url", url)
	createdAgain.UID = "other"
	seen := map[string]bool{}
	for i, each := range []template{
		mustTemplate(t, secretWith("url", url), ""), mustTemplate(t, createdAgain, ""), mustTemplate(t, secretWith("url", url), "a"),
		mustTemplate(t, secretWith("url", url+"a"), ""), mustTemplate(t, secretWith("url", url, "username", "a"), ""),
		mustTemplate(t, secretWith("url", url, "password", "a"), ""), mustTemplate(t, secretWith("url", url, "success", "a"), ""),
	} {
		if seen[each.fingerprint] {
			t.Errorf("request %d has the fingerprint of another", i)
		}
		seen[each.fingerprint] = true
	}
}

func TestAddressesInTheURL(t *testing.T) {
	v4, v6 := wanip.Reading{Kind: wanip.Known, Addr: first4}, wanip.Reading{Kind: wanip.Known, Addr: first6}
	unknown, absent := wanip.Reading{}, wanip.Reading{Kind: wanip.Absent}
	for _, c := range []struct {
		path   string
		v4, v6 wanip.Reading
		want   string // the path and the addresses, or the state
	}{
		{"?a={ipv4}", v4, v6, "?a=5.9.10.11 5.9.10.11"},
		{"?a={ipv4}", unknown, v6, "waiting"},
		{"?a={ipv4}", absent, v6, "invalid"},
		{"?b={ipv6}", unknown, v6, "?b=2620:fe::10 2620:fe::10"},
		{"?b={ipv6}", v4, unknown, "waiting"},
		{"?b={ipv6}", v4, absent, "invalid"},
		{"?a={ipv4}&b={ipv6}", v4, v6, "?a=5.9.10.11&b=2620:fe::10 5.9.10.11 and 2620:fe::10"},
		{"?a={ipv4}&b={ipv6}", unknown, v6, "waiting"},
		{"?a={ipv4}&b={ipv6}&c=", v4, unknown, "?a=5.9.10.11&c= 5.9.10.11"},
		{"?b={ipv6}&a={ipv4}", v4, absent, "?a=5.9.10.11 5.9.10.11"},
		{"?a={ipv4},{ipv6}", v4, unknown, "?a=5.9.10.11 5.9.10.11"},
		{"?a={ipv6},{ipv4}", v4, unknown, "?a=5.9.10.11 5.9.10.11"},
		{"?a={ipv4}&b={ipv6}/56", v4, unknown, "?a=5.9.10.11 5.9.10.11"},
		{"?a={ipv4}%2C{ipv6}", v4, unknown, "?a=5.9.10.11 5.9.10.11"},
		{"?text={ipv4}+{ipv6}", v4, unknown, "?text=5.9.10.11+ 5.9.10.11"},
		{"?p=a#b&a={ipv4}", v4, unknown, "?p=a%23b&a=5.9.10.11 5.9.10.11"},
		{"{ipv4}/{ipv6}", v4, unknown, "waiting"},
		{"ping", v4, absent, "ping 5.9.10.11"},
		{"ping", v4, v6, "ping 5.9.10.11 and 2620:fe::10"},
		{"ping", absent, v6, "ping 2620:fe::10"},
		{"ping", absent, unknown, "waiting"},
		{"ping", unknown, v6, "waiting"},
	} {
		parsed := mustTemplate(t, secretWith("url", "https://a.example/"+c.path), "")
		a, obstacle := parsed.addresses(c.v4, c.v6)
		url, _ := parsed.fill(a)
		got := strings.TrimPrefix(url, "https://a.example/") + " " + a.String()
		if obstacle != nil {
			got = string(obstacle.State)
		}
		if got != c.want {
			t.Errorf("%s with %s and %s: %s, want %s", c.path, c.v4, c.v6, got, c.want)
		}
	}
}

func TestRequests(t *testing.T) {
	for _, c := range []struct {
		secret     *corev1.Secret
		post, want string
	}{
		{secretWith("url", "https://me%40example.org:p%2F@a.example"), "", "GET  me@example.org:p/ "},
		{secretWith("url", "https://u:p@a.example", "password", "#/@ x"), "at {ipv4}", "POST text/plain; charset=utf-8 :#/@ x at 5.9.10.11"},
		{secretWith("url", "https://a.example"), `{"a": "{ipv4}", "b": "{ipv6}"}`, `POST application/json : {"a": "5.9.10.11", "b": ""}`},
	} {
		r, err := mustTemplate(t, c.secret, c.post).request(t.Context(), addresses{IPv4: first4})
		if err != nil {
			t.Fatal(err)
		}
		user, password, _ := r.BasicAuth()
		body, _ := io.ReadAll(r.Body)
		if got := r.Method + " " + r.Header.Get("Content-Type") + " " + user + ":" + password + " " + string(body); got != c.want {
			t.Errorf("%q, want %q", got, c.want)
		}
	}
}

// An accepted URL keeps its host when it is filled, and no error has any part of it.
func FuzzTemplate(f *testing.F) {
	for _, seed := range []string{"https://a.example/?ip={ipv4},{ipv6}&t=", "http://u:p@[::1]:80/{ipv4}/", "https://a:b/", "%"} {
		f.Add(seed)
	}
	for _, s := range namedServices() {
		f.Add(s.example + "&t=")
	}
	f.Fuzz(func(t *testing.T, url string) {
		parsed, err := newTemplate(secretWith("url", url+token), Target{})
		if err != nil {
			if strings.Contains(err.Error(), token) {
				t.Fatal(err)
			}
			return
		}
		a, errA := parsed.request(t.Context(), addresses{first4, first6})
		b, errB := parsed.request(t.Context(), addresses{IPv6: second6})
		if errA == nil && errB == nil && a.URL.Host != b.URL.Host {
			t.Fatalf("the host is %s or %s", a.URL.Host, b.URL.Host)
		}
	})
}
