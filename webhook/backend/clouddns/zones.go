package clouddns

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"google.golang.org/api/dns/v1"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/internal/hosted"
)

// managedZone is a zone in Cloud DNS.
type managedZone struct {
	project, name, id, visibility string
	dnsName                       string // canonical
	specialKind                   string // kind of a zone that cannot contain records, such as "peering"; otherwise ""
}

// String returns the text for messages.
func (m managedZone) String() string {
	return fmt.Sprintf("managed zone %s/%s (%s, id %s)", m.project, m.name, cmp.Or(m.specialKind, m.visibility), m.id)
}

// FindZones implements backend.ZoneFinder.
func (b *Backend) FindZones(ctx context.Context, selects func(name string) bool) (found []backend.HostedZone, _ error) {
	failure := func(err error) error {
		return &backend.Error{Kind: classify(err).kind(), Op: "clouddns: find zones", Err: explainZoneError(err)}
	}
	projects, err := b.service.projects(ctx)
	if err != nil {
		return nil, failure(err)
	}
	for _, project := range projects {
		zones, err := b.service.List(ctx, project)
		if err != nil {
			return nil, failure(fmt.Errorf("project %s: %w", project, err))
		}
		for _, m := range zones {
			if b.service.eligible(m) && selects(m.dnsName) {
				found = append(found, backend.HostedZone{Name: m.dnsName, ID: b.service.config.Endpoint + "/projects/" + project + "/" + m.name})
			}
		}
	}
	return found, nil
}

// choose returns the managed zone of a name. If the settings allow several, that is an error, never a guess.
func (s *service) choose(ctx context.Context, name string, list func(project string) ([]managedZone, error)) (managedZone, error) {
	named, err := s.zonesNamed(ctx, name, list)
	if err != nil {
		return managedZone{}, err
	}

	eligible := slices.DeleteFunc(slices.Clone(named), func(m managedZone) bool { return !s.eligible(m) })
	switch {
	case len(eligible) == 1:
		return eligible[0], nil
	case len(eligible) > 1:
		return managedZone{}, &backend.Error{Kind: backend.Rejected, Err: fmt.Errorf(
			"%d managed zones have this name: %s; choose one with visibility: public or private, or with managedZones: [%s]. "+
				"If you need neither, exclude the name in domainFilter",
			len(eligible), joined(eligible), eligible[0].id)}
	case len(named) > 0:
		err = fmt.Errorf("no managed zone of this name can be used: there is %s, but the settings require %s", joined(named), s.describeAllowed())
	default:
		err = fmt.Errorf("there is no managed zone of this name in %s", s.describeAllowed())
	}
	return managedZone{}, &hosted.NotListed{Err: &backend.Error{Kind: backend.Rejected, Err: err}}
}

// zonesNamed returns the managed zones with a DNS name in all projects, whether or not the settings allow them.
func (s *service) zonesNamed(ctx context.Context, name string, list func(project string) ([]managedZone, error)) ([]managedZone, error) {
	projects, err := s.projects(ctx)
	if err != nil {
		return nil, err
	}

	var named []managedZone
	for _, project := range projects {
		zones, err := list(project)
		if err != nil {
			err = fmt.Errorf("project %s: %w", project, err)
			if classify(err) == gone { // A project that does not exist is a mistake in the settings.
				err = &backend.Error{Kind: backend.Rejected, Err: explainZoneError(err)}
			}
			return nil, err
		}
		for _, m := range zones {
			if m.dnsName == name {
				named = append(named, m)
			}
		}
	}
	return named, nil
}

// isPrivate reports whether a zone is known to be private, from the settings or from an earlier Find.
func (s *service) isPrivate(zone string) bool {
	return s.config.Visibility == private || s.Found(zone).visibility == private
}

// eligible reports whether a zone contains records and the settings allow it.
func (s *service) eligible(m managedZone) bool {
	switch {
	case m.specialKind != "":
		return false
	case s.config.Visibility != "" && m.visibility != s.config.Visibility:
		return false
	case len(s.config.ManagedZones) == 0:
		return true
	}
	return slices.ContainsFunc(s.config.ManagedZones, func(allowed string) bool {
		return slices.Contains([]string{m.name, m.id, m.project + "/" + m.name, m.project + "/" + m.id}, allowed)
	})
}

// describeAllowed describes the managed zones that the settings allow.
func (s *service) describeAllowed() string {
	where := "the project of the credentials"
	if len(s.config.Projects) > 0 {
		where = "project " + strings.Join(s.config.Projects, ", ")
	}
	kind := cmp.Or(s.config.Visibility, "public or private")
	if len(s.config.ManagedZones) > 0 {
		kind += " " + strings.Join(s.config.ManagedZones, ", ")
	}
	return fmt.Sprintf("%s (%s, holding records)", where, kind)
}

func joined(zones []managedZone) string {
	text := make([]string, len(zones))
	for i, m := range zones {
		text[i] = m.String()
	}
	return strings.Join(text, ", ")
}

// projects returns the configured projects, or else the project that the credentials belong to.
func (s *service) projects(ctx context.Context) ([]string, error) {
	if len(s.config.Projects) > 0 {
		return s.config.Projects, nil
	}
	access, err := s.client.tokens.get(ctx)
	switch {
	case err != nil:
		return nil, err
	case access.project == "":
		return nil, &tokenError{&credentialsError{errors.New("the credentials belong to no project: specify one in projects")}}
	}
	return []string{access.project}, nil
}

// zones reads the managed zones of a project.
func (c *client) zones(ctx context.Context, project string) ([]managedZone, error) {
	var zones []managedZone
	call := c.service.ManagedZones.List(project).Context(ctx)
	for {
		r, err := send(call.Do)
		if err != nil {
			return nil, err
		}
		if slices.Contains(r.ManagedZones, nil) {
			return nil, errors.New("the listing contains a null instead of a managed zone, so it is incomplete")
		}
		for _, z := range r.ManagedZones {
			name, err := backend.Name(z.DnsName)
			if err != nil {
				continue // no view can have a zone of this name
			}
			zones = append(zones, managedZone{
				project: project, name: z.Name, id: strconv.FormatUint(z.Id, 10),
				visibility: cmp.Or(z.Visibility, public), dnsName: name, specialKind: specialKind(z),
			})
		}
		if r.NextPageToken == "" {
			return zones, nil
		}
		call.PageToken(r.NextPageToken)
	}
}

// specialKind returns the kind of a managed zone that answers queries without records of its own, "" for other zones.
func specialKind(z *dns.ManagedZone) string {
	switch {
	case z.ForwardingConfig != nil:
		return "forwarding"
	case z.PeeringConfig != nil:
		return "peering"
	case z.ServiceDirectoryConfig != nil:
		return "service directory"
	case z.ReverseLookupConfig != nil:
		return "managed reverse lookup"
	}
	return ""
}
