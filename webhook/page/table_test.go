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
		{"/", 7, 2, "1 to 7 of 7"},
		{"/?q=www", 1, 2, "</svg>1 published"},
		{"/?view=internal", 6, 1, "<b>5</b> published"},
		{"/?state=dropped", 1, 2, "10.20.0.7"}, // the answer of the view in which the name has another state
	} {
		body := send(pagetest.Site(moment()), "GET", c.path).Body.String()
		rows, cells := strings.Count(body, `role="rowheader"`), strings.Count(body, `role="cell"`)
		if rows != c.rows || cells != c.rows*c.views || !strings.Contains(body, c.want) {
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

func TestASourceDoesNotHaveToCountHosts(t *testing.T) {
	all := pagetest.Site(moment()).All()
	all.Hosts = status.HostCounts{}
	if all.Count("failed") != 1 || all.Last() != all.Found {
		t.Errorf("got %d failed names, and %d of %d on the only page", all.Count("failed"), all.Last(), all.Found)
	}
}
