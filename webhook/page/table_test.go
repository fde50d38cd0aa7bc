package page_test

import (
	"strings"
	"testing"

	"github.com/spokedns/spokedns/webhook/page/pagetest"
	"github.com/spokedns/spokedns/webhook/status"
)

func TestEachNameHasOneRow(t *testing.T) {
	for _, c := range []struct {
		path        string
		rows, views int
		want        string
	}{
		{"/", 8, 2, "1 to 8 of 8"},
		{"/?q=www", 1, 2, "</svg>1 published"},
		{"/?q=WWW.example.org.", 1, 2, "public: <b>1</b> published, <b>1</b> pending"},
		{"/?q=https://www.example.org:8443/a%3Fb", 1, 2, `value="www.example.org"`},
		{"/?q=www.example.org:443", 1, 2, `value="www.example.org"`},
		{"/?view=internal", 6, 1, "internal: <b>5</b> published"},
		{"/?state=dropped", 1, 2, "10.20.0.7"}, // the answer of the view in which the name has another state
		{"/?state=problem", 5, 2, "<b>5</b> with a problem"},
		{"/?namespace=blog", 1, 2, "did you mean blog.example.org?"},
		{"/?q=www&zone=a+b&utm_source=x", 1, 2, "This filter is ignored: zone: "},
	} {
		body := send(pagetest.Site(moment()), "GET", c.path).Body.String()
		rows, cells := strings.Count(body, `role="rowheader"`), strings.Count(body, `role="cell"`)
		if rows != c.rows || cells != c.rows*(c.views+1) || !strings.Contains(body, c.want) {
			t.Errorf("%+v: got %d rows and %d cells:\n%s", c, rows, cells, body)
		}
	}
}

func TestEveryPageNamesItsCluster(t *testing.T) {
	for _, path := range []string{"/", "/name/" + pagetest.Host, "/name/unknown.example.com"} {
		top, _, _ := strings.Cut(send(pagetest.Site(moment()), "GET", path).Body.String(), "</header>")
		if strings.Count(top, "spoke-1") != 2 {
			t.Errorf("%s: want the cluster in the title and in the header:\n%s", path, top)
		}
	}
}

func TestThePageOfANameClaimsNothingUnknown(t *testing.T) {
	s := pagetest.Site(moment())
	s.Known = []status.Name{{View: "public", Host: pagetest.Host, State: status.Waiting, RecordsUnknown: true}}
	body := send(s, "GET", "/name/"+pagetest.Host).Body.String()
	if strings.Contains(body, "does not request") || strings.Contains(body, "None.") || !strings.Contains(body, "Unknown, because") {
		t.Error(body)
	}
	if body := send(s, "GET", "/").Body.String(); !strings.Contains(body, "<b>1</b> unknown") || !strings.Contains(body, "records unknown") {
		t.Error(body)
	}
}

func TestThePageOfAMisspelledNameHasItsObject(t *testing.T) {
	const want = "blog.exmaple.org is requested by ingress/blog/web, but is in no zone of the views; " +
		"their zones are example.net, example.org; did you mean blog.example.org?"
	if body := send(pagetest.Site(moment()), "GET", "/name/blog.exmaple.org").Body.String(); !strings.Contains(body, want) {
		t.Error(body)
	}
}
