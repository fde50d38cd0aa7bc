package main

import (
	"context"
	"fmt"
	"time"

	"github.com/miekg/dns"
	"golang.org/x/sync/errgroup"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/klog/v2"
	kube "sigs.k8s.io/controller-runtime/pkg/client"
	kubelog "sigs.k8s.io/controller-runtime/pkg/log"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/internal/sleep"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
)

// zonesNamespace has all objects of these rows.
const zonesNamespace = "default"

// zonesBench measures a zonecontroller with one BIND.
type zonesBench struct {
	*bench
	client     kube.Client
	controller *stack.ZoneController
	bind       *stack.BIND
	start      time.Duration // of the controller, until it was ready
}

// zones measures from objects to authoritative answers.
func (b *bench) zones(ctx context.Context) ([]row, error) {
	z := &zonesBench{bench: b}
	if err := z.startAll(ctx); err != nil {
		return nil, err
	}
	var rows []row
	for _, measure := range []func(context.Context) (row, error){z.oneRecord, z.manyRecords, z.process} {
		r, err := measure(ctx)
		if err != nil {
			return nil, err
		}
		b.logf("  %-60s %v", r.work, r.ours)
		rows = append(rows, r)
	}
	return rows, nil
}

func (z *zonesBench) startAll(ctx context.Context) error {
	api, err := z.stack.APIServer(ctx, stack.APIServerConfig{CRDs: []string{stack.ZoneControllerCRDs()}})
	if err != nil {
		return err
	}
	kubelog.SetLogger(klog.Background()) // without a logger, the client prints a stack trace
	s := runtime.NewScheme()
	if err := v1alpha1.AddToScheme(s); err != nil {
		return err
	}
	if z.client, err = kube.New(api.Config, kube.Options{Scheme: s}); err != nil {
		return err
	}
	if z.bind, err = z.stack.BIND(ctx, stack.BINDConfig{}); err != nil {
		return err
	}

	program, err := stack.Program(ctx, "zonecontroller")
	if err != nil {
		return err
	}
	identity, err := api.ZoneControllerAccount(ctx, program, zonesNamespace)
	if err != nil {
		return err
	}
	z.start, err = elapsed(func() (err error) {
		c := stack.ZoneControllerConfig{Program: program, Kubeconfig: identity, Namespace: zonesNamespace}
		z.controller, err = z.stack.ZoneController(ctx, c)
		return err
	})
	if err != nil {
		return err
	}

	return api.ApplyPrimary(ctx, stack.Primary{
		Name: "bind", Namespace: zonesNamespace, Label: "dns: main",
		Key: z.bind.Key, Address: z.bind.Addr, Control: z.bind.Control,
	})
}

// create creates objects, eight at a time.
func (z *zonesBench) create(ctx context.Context, objects ...kube.Object) error {
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(8)
	for _, o := range objects {
		g.Go(func() error { return z.client.Create(ctx, o) })
	}
	return g.Wait()
}

// createZone creates a DNSZone and waits until DNS answers it.
func (z *zonesBench) createZone(ctx context.Context, name string) error {
	err := z.create(ctx, &v1alpha1.DNSZone{
		ObjectMeta: metav1.ObjectMeta{Namespace: zonesNamespace, Name: name},
		Spec: v1alpha1.DNSZoneSpec{
			ZoneName: name + ".example", TTL: 300, SOA: v1alpha1.SOA{PrimaryNS: "ns.example.net", AdminEmail: "hostmaster@example.net"},
			NameServers:    []v1alpha1.NameServer{{Hostname: "ns.example.net"}},
			ServerSelector: metav1.LabelSelector{MatchLabels: map[string]string{"dns": "main"}},
		},
	})
	if err != nil {
		return err
	}
	return z.awaitAnswers(ctx, dns.TypeSOA, name+".example")
}

// recordObjects returns n DNSRecords of a zone, and their names in DNS.
func recordObjects(zone string, n int) (objects []kube.Object, names []string) {
	for i := range n {
		name := fmt.Sprintf("r%d", i)
		objects = append(objects, &v1alpha1.DNSRecord{
			ObjectMeta: metav1.ObjectMeta{Namespace: zonesNamespace, Name: zone + "-" + name},
			Spec:       v1alpha1.DNSRecordSpec{Zone: v1alpha1.ZoneReference{Name: zone}, Name: name, Type: "A", Values: []string{"192.0.2.1"}},
		})
		names = append(names, name+"."+zone+".example")
	}
	return objects, names
}

// awaitAnswers waits until the server has authoritative answers for all names. It uses one connection.
func (z *zonesBench) awaitAnswers(ctx context.Context, typ uint16, names ...string) error {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Minute)
	defer cancel()
	c := &dns.Client{Net: "tcp", Timeout: 5 * time.Second}
	conn, err := c.DialContext(ctx, z.bind.Addr)
	if err != nil {
		return err
	}
	defer conn.Close()
	for len(names) > 0 {
		question := new(dns.Msg).SetQuestion(dns.Fqdn(names[0]), typ)
		response, _, err := c.ExchangeWithConnContext(ctx, question, conn)
		if err != nil {
			return fmt.Errorf("%d names have no answer, the first is %s: %w", len(names), names[0], err)
		}
		if response.Authoritative && len(response.Answer) > 0 {
			names = names[1:]
		} else if err := sleep.For(ctx, time.Millisecond); err != nil {
			return fmt.Errorf("%d names have no answer, the first is %s: %w", len(names), names[0], err)
		}
	}
	return nil
}

func (z *zonesBench) oneRecord(ctx context.Context) (row, error) {
	r := row{work: "DNSRecord created → DNS answers"}
	if err := z.createZone(ctx, "one"); err != nil {
		return r, err
	}
	var all samples
	objects, names := recordObjects("one", 40)
	for i := range objects {
		change := func() error { return z.create(ctx, objects[i]) }
		await := func() error { return z.awaitAnswers(ctx, dns.TypeA, names[i]) }
		if err := all.add(change, await); err != nil {
			return r, err
		}
		time.Sleep(50 * time.Millisecond)
	}
	r.ours = []cell{timeCell("", all)}
	r.targetWithin(30*time.Millisecond, r.ours[0])
	return r, nil
}

func (z *zonesBench) manyRecords(ctx context.Context) (row, error) {
	const n = 1000
	r := row{work: fmt.Sprintf("%d DNSRecords created → DNS answers", n)}
	if err := z.createZone(ctx, "many"); err != nil {
		return r, err
	}
	objects, names := recordObjects("many", n)

	before, err := usageOf(z.controller.PID())
	if err != nil {
		return r, err
	}
	creating, err := elapsed(func() error { return z.create(ctx, objects...) })
	if err != nil {
		return r, err
	}
	answering, err := elapsed(func() error { return z.awaitAnswers(ctx, dns.TypeA, names...) })
	if err != nil {
		return r, err
	}
	after, err := usageOf(z.controller.PID())
	if err != nil {
		return r, err
	}

	const clockTick = 10 * time.Millisecond // the resolution of CPU times
	cpu := max(after.cpu-before.cpu, clockTick)
	rate := n / cpu.Seconds()
	r.ours = []cell{timeCell("after the last is created", samples{answering}), textCell("", "%.0f records per second of CPU time", rate)}
	r.notes = []string{"the API server needed " + formatDuration(creating) + " to create them"}
	r.targetWithin(500*time.Millisecond, r.ours[0])
	r.reason = "Each record has its own watch events, and its own request to write its status."
	r.addTarget(rate >= 750, fmt.Sprintf("%.0f", rate), "≥ 750 records per second of CPU")
	return r, nil
}

// process measures the controller's memory.
func (z *zonesBench) process(ctx context.Context) (row, error) {
	r := row{work: fmt.Sprintf("zonecontroller with these DNSRecords and %d more", z.nameCount)}
	if err := z.createZone(ctx, "large"); err != nil {
		return r, err
	}
	objects, names := recordObjects("large", z.nameCount)
	if err := z.create(ctx, objects...); err != nil {
		return r, err
	}
	if err := z.awaitAnswers(ctx, dns.TypeA, names...); err != nil {
		return r, err
	}

	busy, err := memoryOf(z.controller.PID())
	if err != nil {
		return r, err
	}
	if err := sleep.For(ctx, time.Minute); err != nil { // until all statuses are written, 500 a second, and unused memory is released
		return r, err
	}
	idle, err := memoryOf(z.controller.PID())
	r.ours = []cell{textCell("resident", "%s", busy), textCell("at rest", "%s", idle)}
	r.reason = "The controller keeps all objects in memory."
	r.addTarget(idle.resident-idle.file <= 60, idle.String(), "≤ 60 MB resident at rest without the program file")
	r.targetWithin(time.Second, timeCell("start to ready", samples{z.start}))
	return r, err
}
