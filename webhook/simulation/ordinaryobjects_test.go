package simulation

import (
	"cmp"
	"fmt"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"

	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/policy/tree"
)

// workObject is a Kubernetes object of a project.
type workObject struct {
	*project
	purpose               purpose
	kind, namespace, name string
	address               string
	isWaiting             bool // it has no address yet
	isLeaving             bool // it is deleted, and a finalizer keeps it
	created               time.Time
}

type purpose string

const (
	teamApp           purpose = "application"
	teamText          purpose = "TXT record"
	preview           purpose = "preview"
	equalGuest        purpose = "guest with the same answer"
	internalGuest     purpose = "guest with only the same internal answer"
	unpublishedGuest  purpose = "guest that no view publishes"
	redirectRoute     purpose = "redirect route"
	controllerService purpose = "controller's Service"
)

const teamTTL = 2 * time.Minute

func (o workObject) id() string { return o.kind + "/" + o.namespace + "/" + o.name }

func (o workObject) isTeams() bool { return o.purpose == teamApp || o.purpose == teamText }

// text returns the DNSEndpoint beside an application.
func (o workObject) text() workObject {
	return workObject{project: o.project, purpose: teamText, kind: "crd", namespace: o.namespace, name: "text"}
}

// class is what the rules select: the class of an Ingress or a Gateway, or the label of another object.
func (o workObject) class() string {
	switch {
	case o.purpose == unpublishedGuest || o.purpose == controllerService:
		return "none"
	case o.purpose == internalGuest || o.IsInternal:
		return "internal"
	}
	return "public"
}

// ttl returns the object's own TTL, or 0.
func (o workObject) ttl() time.Duration {
	if o.HasTTL && o.purpose != o.Carrier {
		return teamTTL
	}
	return 0
}

type workRecord struct{ host, typ, value string }

func (o workObject) records() []workRecord {
	switch {
	case o.IsMail:
		return []workRecord{
			{o.Host, "MX", "10 mx.example.net"}, {o.Host, "TXT", "v=spf1 mx -all"},
			{"_dmarc." + o.Host, "TXT", "v=DMARC1"}, {"key._domainkey." + o.Host, "TXT", "v=DKIM1"},
		}
	case o.purpose == teamText:
		return []workRecord{{o.Host, "TXT", "verified"}}
	case o.isWaiting:
		return nil
	}
	return []workRecord{{o.Host, "A", o.address}}
}

// workValues are the values of the chart that chores edit.
type workValues struct {
	keepsAddresses, hasExtraRule bool
	hub                          string
	ttl                          time.Duration
}

func (v workValues) configuration() configuration {
	publish := func(m policy.Match) policy.Rule {
		if v.keepsAddresses {
			return policy.Rule{Match: m, Action: policy.Keep}
		}
		return policy.Rule{Match: m, Action: policy.Rewrite, Target: "hub"}
	}
	classes := []string{"public"}
	public := []policy.Rule{
		publish(policy.Match{IngressClasses: classes}), publish(policy.Match{GatewayClasses: classes}),
		{Match: policy.Match{Kinds: []string{"crd"}, Labels: map[string]string{"class": "public"}}, Action: policy.Keep},
		{Action: policy.Drop},
	}
	if v.hasExtraRule {
		public = append([]policy.Rule{{Match: policy.Match{Hosts: []string{"*.lab." + parentZone}}, Action: policy.Drop}}, public...)
	}
	internal := []policy.Rule{{Match: policy.Match{Labels: map[string]string{"class": "none"}}, Action: policy.Drop}}
	return configuration{
		Targets: tree.Targets{"hub": {Static: []string{v.hub}}},
		Views: []viewSettings{
			{Name: "internal", Server: internalServer, TTL: v.ttl, Rules: internal},
			{Name: "public", Server: publicServer, TTL: v.ttl, Addresses: policy.OnlyPublic(), Rules: public},
		},
	}
}

// question is a type of records at a name in a view.
type question struct {
	server    int
	host, typ string
}

// reply is the only value of a record set, with its TTL.
type reply struct {
	value string
	ttl   time.Duration
}

// replies returns what the views would publish if there were only this object.
func (v workValues) replies(o workObject) map[question]reply {
	all := map[question]reply{}
	for _, r := range o.records() {
		answer := reply{r.value, cmp.Or(o.ttl(), v.ttl)}
		if o.class() != "none" {
			all[question{internalServer, r.host, r.typ}] = answer
		}
		if r.typ == "A" && !v.keepsAddresses {
			answer.value = v.hub
		}
		if o.class() == "public" {
			all[question{publicServer, r.host, r.typ}] = answer
		}
	}
	return all
}

// workManifests returns the objects with their namespaces and Gateways.
func workManifests(objects []workObject) []*unstructured.Unstructured {
	m := &manifests{}
	added := map[string]bool{}
	once := func(kind, namespace, name string, spec, status fields) {
		if !added[kind+name] {
			added[kind+name] = true
			m.add(kind, namespace, name, spec, status)
		}
	}
	m.addBare("namespace", clusterScoped, "kube-system").SetUID("first")
	once("namespace", clusterScoped, "platform", nil, nil)
	for _, class := range []string{"public", "internal", "none"} {
		m.addBare("ingressclass", clusterScoped, class)
	}
	for _, o := range objects {
		once("namespace", clusterScoped, o.namespace, nil, nil)
		if o.kind == "httproute" {
			everyone := fields{"namespaces": fields{"from": "All"}}
			listener := fields{"name": "web", "protocol": "HTTP", "port": 80, "hostname": o.Host, "allowedRoutes": everyone}
			spec := fields{"gatewayClassName": o.class(), "listeners": list{listener}}
			once("parent", "platform", o.gateway(), spec, fields{"addresses": list{fields{"value": o.address}}})
		}
		spec, status := o.specAndStatus()
		u := m.add(o.kind, o.namespace, o.name, spec, status)
		u.SetCreationTimestamp(metav1.NewTime(o.created))
		u.SetUID(types.UID(fmt.Sprint(o.id(), o.created.UnixNano())))
		u.SetLabels(map[string]string{"class": o.class()})
		if o.kind == "service" {
			u.SetAnnotations(map[string]string{prefix + "hostname": o.Host})
		} else if o.ttl() > 0 && o.kind != "crd" {
			u.SetAnnotations(map[string]string{prefix + "ttl": o.ttl().String()})
		}
		if o.isLeaving {
			u.SetDeletionTimestamp(new(metav1.NewTime(o.created)))
		}
	}
	return m.all
}

func (o workObject) gateway() string { return "at-" + o.address }

func (o workObject) specAndStatus() (spec, status fields) {
	var addresses []string
	if !o.isWaiting {
		addresses = []string{o.address}
	}
	switch o.kind {
	case "service":
		return fields{"type": "LoadBalancer"}, loadBalancer(addresses)
	case "crd":
		return fields{"endpoints": listOf(o.records(), func(r workRecord) any {
			return fields{"dnsName": r.host, "recordType": r.typ, "targets": list{r.value}, "recordTTL": int64(o.ttl().Seconds())}
		})}, nil
	case "httproute":
		parent := fields{"namespace": "platform", "name": o.gateway()}
		spec = fields{"parentRefs": list{parent}, "hostnames": list{o.Host}, "rules": list{fields{"backendRefs": list{fields{"name": o.name}}}}}
		if o.purpose == redirectRoute {
			redirect := fields{"type": "RequestRedirect", "requestRedirect": fields{"scheme": "https"}}
			spec = fields{"parentRefs": list{parent}, "rules": list{fields{"filters": list{redirect}}}}
		}
		return spec, fields{"parents": listOf(addresses, func(string) any {
			return fields{"parentRef": parent, "conditions": condition("Accepted", true)}
		})}
	}
	return (&manifests{}).specOf(object{Kind: o.kind, Name: o.name, Hosts: []string{o.Host}, Class: o.class()}, addresses, nil)
}
