package main

import "github.com/spokedns/spokedns/internal/program"

const about = `Zones and records as Kubernetes objects, on BIND, Knot DNS and similar servers.

A DNSServer specifies a server, a DNSZone a zone, and a DNSRecord the records of one name in it.

    zonecontroller run --namespace=dns
    zonecontroller import --server=10.0.0.53 --zone=example.org --tsig-file=key.conf --selector=dns=main
    zonecontroller import --file=db.example.org --zone=example.org --selector=dns=main
    zonecontroller export --server=10.0.0.53 --zone=example.org --tsig-file=key.conf

A flag wins over its environment variable, in brackets below.`

// commandLine contains all commands and flags. The environment variable of a flag is its name in upper case: --log-level is
// LOG_LEVEL.
type commandLine struct {
	Run    runCommand    `cmd:"" help:"Create and update zones and records on DNS servers, as DNSZones and DNSRecords specify."`
	Retire retireCommand `cmd:"" help:"Remove the finalizers of DNSZones and DNSServers before the controller is uninstalled. Published records are kept."`
	Rights rightsCommand `cmd:"" help:"Print the RBAC objects that a cluster needs."`
	Import importCommand `cmd:"" help:"Print a zone from a server or file as DNSZone and DNSRecord objects."`
	Export exportCommand `cmd:"" help:"Print a zone as a zone file, from a server or from the objects in a cluster."`

	program.Log `embed:""`
}
