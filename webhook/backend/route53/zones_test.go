package route53_test

import (
	"strings"
	"testing"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/route53"
	"github.com/spokedns/spokedns/webhook/backend/route53/route53test"
)

func TestZones(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name   string
		change func(*route53.Config)
		want   string // address of www, or a part of the error
		calls  string // an operation that must be requested
	}{
		{
			name:   "by name alone",
			change: func(*route53.Config) {},
			want: `there are 3 hosted zones of this name: ZPRIVATE (private), ZPRIVATE2 (private, "another VPC"), ` +
				`ZPUBLIC (public, "the Internet"); choose one by zoneIDs, zoneType, zoneTags or vpc`,
			calls: "ListHostedZones",
		},
		{name: "by type", change: func(c *route53.Config) { c.ZoneType = "public" }, want: "192.0.2.1", calls: "ListHostedZones"},
		{
			name:   "by ambiguous type",
			change: func(c *route53.Config) { c.ZoneType = "private" },
			want:   "there are 2 hosted zones of this name: ZPRIVATE (private), ZPRIVATE2",
			calls:  "ListHostedZones",
		},
		{
			name:   "by id",
			change: func(c *route53.Config) { c.ZoneIDs = []string{"/hostedzone/ZPRIVATE"} },
			want:   "10.0.0.1",
			calls:  "GetHostedZone",
		},
		{
			name:   "by ids",
			change: func(c *route53.Config) { c.ZoneIDs = []string{"ZOTHER", "ZPRIVATE2"} },
			want:   "10.0.0.2",
			calls:  "GetHostedZone",
		},
		{
			name:   "by id in the list",
			change: func(c *route53.Config) { c.ZoneIDs, c.ListZones = []string{"/hostedzone/ZPRIVATE"}, true },
			want:   "10.0.0.1",
			calls:  "ListHostedZones",
		},
		{
			name:   "by unknown ID",
			change: func(c *route53.Config) { c.ZoneIDs = []string{"ZNOWHERE"} },
			want:   "there is no such hosted zone with zoneIDs ZNOWHERE",
			calls:  "GetHostedZone",
		},
		{
			name:   "by tag",
			change: func(c *route53.Config) { c.ZoneTags = []string{"team=dns"} },
			want:   "10.0.0.2",
			calls:  "ListTagsForResources",
		},
		{
			name:   "by tags",
			change: func(c *route53.Config) { c.ZoneTags = []string{"team", "stage=prod"} },
			want:   "10.0.0.1",
			calls:  "ListTagsForResources",
		},
		{
			name:   "by unknown tag",
			change: func(c *route53.Config) { c.ZoneTags = []string{"team=none"} },
			want:   "there is no such hosted zone with zoneTags team=none",
			calls:  "ListTagsForResources",
		},
		{name: "by VPC", change: func(c *route53.Config) { c.VPC = "eu-west-1/vpc-2" }, want: "10.0.0.2", calls: "ListHostedZonesByVPC"},
		{
			name:   "by VPC in the configured region",
			change: func(c *route53.Config) { c.VPC, c.Region = "vpc-1", "eu-west-1" },
			want:   "10.0.0.1",
			calls:  "ListHostedZonesByVPC",
		},
		{
			name:   "by VPC and id",
			change: func(c *route53.Config) { c.VPC, c.ZoneIDs = "vpc-2", []string{"ZPRIVATE", "ZPRIVATE2"} },
			want:   "10.0.0.2",
			calls:  "GetHostedZone",
		},
		{
			name:   "by VPC without zones",
			change: func(c *route53.Config) { c.VPC = "eu-west-1/vpc-3" },
			want:   "there is no such hosted zone with vpc eu-west-1/vpc-3",
			calls:  "ListHostedZonesByVPC",
		},
	} {
		t.Run(strings.ReplaceAll(c.name, " ", "-"), func(t *testing.T) {
			t.Parallel()
			s := route53test.New(route53test.Options{PageSize: 2}.WithQuota())
			defer s.Close()
			for _, z := range []struct {
				zone    route53test.Zone
				address string
			}{
				{route53test.Zone{ID: "ZPUBLIC", Comment: "the Internet"}, "192.0.2.1"},
				{route53test.Zone{ID: "ZPRIVATE", Private: true, VPCs: []route53test.VPC{{Region: "eu-west-1", ID: "vpc-1"}},
					Tags: map[string]string{"team": "web", "stage": "prod"}}, "10.0.0.1"},
				{route53test.Zone{ID: "ZPRIVATE2", Private: true, Comment: "another VPC", VPCs: []route53test.VPC{{Region: "eu-west-1", ID: "vpc-2"}},
					Tags: map[string]string{"team": "dns"}}, "10.0.0.2"},
				{route53test.Zone{ID: "ZOTHER", Name: "other.example"}, "192.0.2.9"},
			} {
				if z.zone.Name == "" {
					z.zone.Name = "zone.example"
				}
				s.AddZone(z.zone)
				s.Put(z.zone.ID, recordSet(set("www."+z.zone.Name, "A", "", nil, z.address)))
			}
			config := settings(s)
			c.change(&config)
			b := open(t, config)
			for range 2 { // the second call finds the list of zones in the cache
				sets, err := b.List(t.Context(), "zone.example")
				if err != nil {
					errs := backend.Errors(err)
					isZoneRejected := errs[0].Kind == backend.Rejected && errs[0].Zone == "zone.example"
					if !isZoneRejected || !strings.Contains(err.Error(), c.want) {
						t.Errorf("got %v, want %s", err, c.want)
					}
					continue
				}
				if len(sets) != 1 || sets[0].Values[0] != c.want {
					t.Errorf("got %v, want %s", sets, c.want)
				}
			}
			if s.Counts()[c.calls] == 0 {
				t.Errorf("requests %v, want %s", s.Counts(), c.calls)
			}
		})
	}
}

func TestCreatedAndDeletedZonesAreNoticed(t *testing.T) {
	t.Parallel()
	s, b, id, _ := start(t, route53test.Options{})
	list(t, b)
	list(t, b)
	if n := s.Counts()["ListHostedZones"]; n != 1 {
		t.Errorf("zones were listed %d times, want once", n)
	}
	if _, err := b.List(t.Context(), "new.example"); err == nil {
		t.Fatal("a zone that is not there was listed")
	}
	s.AddZone(route53test.Zone{Name: "new.example"})
	if _, err := b.List(t.Context(), "new.example"); err != nil {
		t.Errorf("a new zone is not found at once: %v", err)
	}

	s.RemoveZone(id)
	if _, err := b.List(t.Context(), "zone.example"); backend.KindOf(err) != backend.Rejected ||
		!strings.Contains(err.Error(), "NoSuchHostedZone") {
		t.Errorf("a zone that is gone: %v", err)
	}

	again := s.AddZone(route53test.Zone{Name: "zone.example"})
	list(t, b)
	// The zone then has SOA, NS, the address and its ownership record.
	if err := b.Apply(t.Context(), "zone.example", hosts(1, "192.0.2.1")); err != nil || len(s.Records(again)) != 4 {
		t.Errorf("the recreated zone: %v, %d record sets", err, len(s.Records(again)))
	}

	s.RemoveZone(again)
	err := b.Apply(t.Context(), "zone.example", hosts(3, "192.0.2.1"))
	errs := backend.Errors(err)
	isAboutZone := len(errs) == 1 && errs[0].Key == (backend.Key{})
	if !isAboutZone || errs[0].Kind != backend.Rejected {
		t.Errorf("apply to a zone that is gone: %v, want one error about the zone", err)
	}
}
