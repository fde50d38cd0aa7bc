package main

import (
	"context"
	"errors"
	"fmt"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/spokedns/spokedns/internal/process"
	"github.com/spokedns/spokedns/internal/program"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
	"github.com/spokedns/spokedns/zonecontroller/content"
	"github.com/spokedns/spokedns/zonecontroller/zonefile"
)

// exportCommand prints a zone file.
type exportCommand struct {
	source             `embed:""`
	program.Kubernetes `embed:""`

	Zone      string `required:"" placeholder:"ZONE" help:"Name of the zone in DNS, or of its DNSZone."`
	Namespace string `placeholder:"NAME" help:"Namespace of the DNSZone. Default: all."`
}

func (c exportCommand) Run(ctx context.Context, s process.Streams) error {
	zone, err := backend.Name(c.Zone)
	if err != nil {
		return fmt.Errorf("--zone: %w", err)
	}
	var sets []backend.RRset
	if c.Server != "" {
		sets, err = c.transfer(ctx, zone, s.Log)
	} else {
		zone, sets, err = c.readFromCluster(ctx, s)
	}
	if err != nil {
		return fmt.Errorf("export: %w", err)
	}
	return zonefile.Write(s.Stdout, zone, sets)
}

// readFromCluster returns the name of the zone in DNS, and the RRsets that the objects in a cluster specify.
func (c exportCommand) readFromCluster(ctx context.Context, s process.Streams) (string, []backend.RRset, error) {
	api, err := connect(c.Kubernetes)
	if errors.Is(err, program.ErrNoCluster) {
		err = errors.New("--server or --kubeconfig: one of them must be set, because it specifies where the zone is")
	}
	if err != nil {
		return "", nil, err
	}
	z, err := c.find(ctx, api)
	if err != nil {
		return "", nil, err
	}
	var records v1alpha1.DNSRecordList
	if err := api.List(ctx, &records); err != nil {
		return "", nil, err
	}

	zoneSets, err := soaAndNameServers(z)
	if err != nil {
		return "", nil, err
	}
	valid, invalid := content.Records(z, records.Items)
	for id, fault := range invalid {
		s.Log.Warn("skipped", "DNSRecord", id.String(), "because", fault.Error())
	}
	name, err := backend.Name(z.Spec.ZoneName)
	return name, append(zoneSets, valid.Sets...), err
}

// soaAndNameServers returns the RRsets that a DNSZone itself specifies. The serial is at least the one that its servers have reached.
func soaAndNameServers(z *v1alpha1.DNSZone) ([]backend.RRset, error) {
	sets, faults := content.Zone(z)
	if len(faults) > 0 {
		return nil, fmt.Errorf("DNSZone %s/%s: %w", z.Namespace, z.Name, faults[0])
	}
	const noSOAFromServer = ""
	lowestSerial := uint32(z.Status.Serial)
	for i, set := range sets {
		if set.Type != "SOA" {
			continue
		}
		soa, err := content.SOA(set.Values[0], noSOAFromServer, lowestSerial)
		if err != nil {
			return nil, err
		}
		sets[i].Values = []string{soa}
	}
	return sets, nil
}

// find returns the DNSZone with the given name.
func (c exportCommand) find(ctx context.Context, api client.Client) (*v1alpha1.DNSZone, error) {
	var zones v1alpha1.DNSZoneList
	if err := api.List(ctx, &zones, client.InNamespace(c.Namespace)); err != nil {
		return nil, err
	}
	var found []*v1alpha1.DNSZone
	for i := range zones.Items {
		if z := &zones.Items[i]; z.Name == c.Zone || z.Spec.ZoneName == c.Zone {
			found = append(found, z)
		}
	}
	if len(found) != 1 {
		return nil, fmt.Errorf(
			"--zone: %q is the name of %d DNSZones: must be the name of one, with its --namespace if there are several",
			c.Zone, len(found),
		)
	}
	return found[0], nil
}
