package backendtest

import "time"

// ttlGroups test TTLs, which are first clamped to the limits of the backend.
func ttlGroups() []group {
	return []group{
		newGroup("TTL 0 selects the default",
			zoneWith(a("www", "192.0.2.1").seconds(0))),
		newGroup("TTL one second",
			zoneWith(a("www", "192.0.2.1").seconds(1))),
		newGroup("only the TTL changes",
			zoneWith(a("www", "192.0.2.1").seconds(60)),
			zoneWith(a("www", "192.0.2.1").seconds(7200)),
			zoneWith(a("www", "192.0.2.1").seconds(61))),
		newGroup("only the TTL of several values changes",
			zoneWith(a("www", "192.0.2.1", "192.0.2.2", "192.0.2.3").seconds(60)),
			zoneWith(a("www", "192.0.2.1", "192.0.2.2", "192.0.2.3").seconds(120))),
		newGroup("only the TTL of a TXT record changes",
			zoneWith(txt("note", "x").seconds(60)),
			zoneWith(txt("note", "x").seconds(120))),
		newGroup("TTL and values change",
			zoneWith(a("www", "192.0.2.1").seconds(60)),
			zoneWith(a("www", "192.0.2.2").seconds(600)),
			zoneWith(a("www", "192.0.2.2", "192.0.2.3").seconds(60))),
		newGroup("TTL differs between types of a name",
			zoneWith(a("www", "192.0.2.1").seconds(60), aaaa("www", "2001:db8::1").seconds(120), txt("www", "x").seconds(180))),
		newGroup("TTL of a day and a week",
			zoneWith(a("day", "192.0.2.1").seconds(86400), a("week", "192.0.2.2").seconds(604800))),
		newGroup("TTL at the maximum",
			zoneWith(a("www", "192.0.2.1").seconds(1<<31-1))),
		newGroup("TTL above the maximum",
			zoneWith(a("www", "192.0.2.1").withTTL(200*365*24*time.Hour))),
		newGroup("TTL with a fraction of a second",
			zoneWith(a("www", "192.0.2.1").withTTL(90*time.Second+500*time.Millisecond))),
	}
}

// swapGroups test records that replace each other, ownership records, and unsupported features.
func swapGroups() []group {
	return []group{
		newGroup("swap A to CNAME and back",
			zoneWith(a("www", "192.0.2.1"), owner("www", "A")),
			zoneWith(cname("www", "lb.example.net."), owner("www", "CNAME")),
			zoneWith(a("www", "192.0.2.1"), owner("www", "A")),
			zoneWith()),
		newGroup("swap dual stack to CNAME and back",
			zoneWith(a("www", "192.0.2.1"), aaaa("www", "2001:db8::1"), owner("www", "A"), owner("www", "AAAA")),
			zoneWith(cname("www", "lb.example.net."), owner("www", "CNAME")),
			zoneWith(a("www", "192.0.2.1", "192.0.2.2"), aaaa("www", "2001:db8::1"), owner("www", "A"), owner("www", "AAAA"))),
		newGroup("swap CNAME to TXT and MX",
			zoneWith(cname("www", "lb.example.net.")),
			zoneWith(txt("www", "x"), mx("www", "10 mail"))),
		newGroup("swap A to AAAA",
			zoneWith(a("www", "192.0.2.1"), owner("www", "A")),
			zoneWith(aaaa("www", "2001:db8::1"), owner("www", "AAAA"))),
		newGroup("swap the values of two names",
			zoneWith(a("one", "192.0.2.1"), a("two", "192.0.2.2")),
			zoneWith(a("one", "192.0.2.2"), a("two", "192.0.2.1"))),
		newGroup("swap a name for its child",
			zoneWith(a("foo", "192.0.2.1"), owner("foo", "A")),
			zoneWith(a("bar.foo", "192.0.2.1"), txt("a-bar.foo", "x").in("bar.foo"))),
		newGroup("many types at one name",
			zoneWith(a("all", "192.0.2.1"), aaaa("all", "2001:db8::1"), txt("all", "x"), mx("all", "10 mail"),
				srv("all", "0 0 80 web"), ptr("all", "host.example.net."), naptr("all", `1 1 "S" "SIP+D2U" "" sip.example.net.`)),
			zoneWith(txt("all", "x"), srv("all", "0 0 81 web"))),
		newGroup("only the ownership record changes",
			zoneWith(a("www", "192.0.2.1"), txt("a-www", "owner=one").in("www")),
			zoneWith(a("www", "192.0.2.1"), txt("a-www", "owner=two").in("www"))),
		newGroup("ownership record is deleted and address stays",
			zoneWith(a("www", "192.0.2.1"), owner("www", "A")),
			zoneWith(a("www", "192.0.2.1"))),
		newGroup("set identifiers are rejected if unsupported",
			zoneWith(a("www", "192.0.2.1"), a("blue", "192.0.2.2").set("blue"))),
		newGroup("properties are rejected if unsupported",
			zoneWith(a("www", "192.0.2.1"), a("odd", "192.0.2.2").attr("no-service-has-this", "1"))),
	}
}
