package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
)

// do executes one step. An error means that the test setup failed; the step's effects are checked at the end of the round.
func (w *environment) do(ctx context.Context, s step) error {
	args := slices.Concat(s.args, []string{"", "", ""})
	if server := w.servers[args[0]]; server != nil {
		return w.doOnServer(ctx, server, s.do, args[1])
	}
	switch s.do {
	case "kill", "start":
		return w.doOnProgram(ctx, s.do, args[0])
	case "rebuild":
		return w.rebuild(ctx)
	}
	zone, name, value := args[0], args[1], args[2]
	if s.do == "zone" {
		group := strings.Split(zone, ".")[1]
		return w.makeZone(ctx, zone, group)
	}
	return w.doOnZone(ctx, s, zone, name, value)
}

// doOnZone executes an operation on an existing zone.
func (w *environment) doOnZone(ctx context.Context, s step, zone, name, value string) error {
	e := w.model.zones[zone]
	if e == nil {
		return fmt.Errorf("%s: there is no zone %s", s, zone)
	}
	switch s.do {
	case "unzone":
		e.deleted = true
		return w.api.Delete(ctx, zoneObject(zone, e.group, "0"))
	case "settings":
		digit := name[max(0, len(name)-1):] // of the step's only value; more digits would make the refresh longer than the expiry
		e.setDesired(zone+". SOA", soa(zone, digit))
		return w.api.ApplyYAML(ctx, zoneObject(zone, e.group, digit))
	case "typo", "untypo":
		return w.typo(ctx, zone, name)
	case "move":
		return w.move(ctx, zone, name)
	case "mistake":
		return w.mistake(ctx, zone, name, value)
	case "write":
		w.otherWriter.write(ctx, zone, name, "60 \"by hand "+value+"\"")
	case "erase":
		w.otherWriter.write(ctx, zone, name, "")
	case "meddle":
		w.otherWriter.meddle(ctx, zone, keyOf(zone, name))
	case "record":
		delete(e.ignored, keyOf(zone, name))
		delete(e.mistaken, name)
		e.setDesired(keyOf(zone, name), "300 "+valueOf(name, value))
		return w.api.ApplyYAML(ctx, record(zone, name, name, strings.Trim(valueOf(name, value), `"`)))
	case "unrecord":
		delete(e.mistaken, name)
		e.setDesired(keyOf(zone, name), "")
		return w.api.Delete(ctx, record(zone, name, name))
	case "crowd", "uncrowd":
		return w.crowd(ctx, e, zone, name, s.do == "crowd")
	case "ingress":
		for key, published := range publishedFor(zone, name, value) {
			e.setDesired(key, published)
			delete(e.ignored, key)
		}
		return w.api.ApplyYAML(ctx, ingress(zone, name, value))
	case "uningress":
		for key := range publishedFor(zone, name, value) {
			e.setDesired(key, "")
		}
		return w.api.Delete(ctx, ingress(zone, name, "0"))
	default:
		return fmt.Errorf("%s: no such operation", s)
	}
	return nil
}

// doOnServer executes an operation on a primary.
func (w *environment) doOnServer(ctx context.Context, s *server, do, value string) error {
	switch do {
	case "kill":
		w.kill(s.Part)
	case "start":
		return s.start(ctx, false)
	case "crawl":
		return s.start(ctx, true)
	case "backup":
		err := s.backUp(w.model)
		s.backupSerials = w.serialsOn(ctx, s)
		return err
	case "restore", "empty":
		s.serials = w.serialsOn(ctx, s)
		w.kill(s.Part)
		if err := s.free(); err != nil {
			return err
		}
		if do == "restore" {
			if err := errors.Join(s.restore(w.model), w.noteUnseenLosses(ctx, s)); err != nil {
				return err
			}
			return s.start(ctx, false)
		}
		w.model.emptied(s.name)
		if err := dropData(s.Dir); err != nil {
			return err
		}
		return s.start(ctx, false)
	case "catchup":
		w.otherWriter.catchUp(ctx, s.name)
		w.model.overtaken(s.name)
	case "fill":
		return s.fill()
	case "free":
		return s.free()
	case "slow":
		ms, err := strconv.Atoi(value)
		s.control.set(time.Duration(ms)*time.Millisecond, false)
		return err
	case "cut":
		s.control.set(0, true)
		s.dns.set(0, true)
	case "open":
		s.control.set(0, false)
		s.dns.set(0, false)
	default:
		return fmt.Errorf("%s %s: no such operation", do, s.name)
	}
	return nil
}

// serialsOn returns the serials of the zones that a server answers.
func (w *environment) serialsOn(ctx context.Context, s *server) map[string]uint32 {
	serials := map[string]uint32{}
	for name, e := range w.model.zones {
		if _, has := e.on[s.name]; has && !e.deleted {
			if serial, err := serialOf(ctx, s.Addr, name); err == nil {
				serials[name] = serial
			}
		}
	}
	return serials
}

// noteUnseenLosses finds the zones in which the controller has seen no serial newer than the restored backup's. It cannot distinguish
// their lost records from those that were only written to another primary, and reports that the primaries differ.
func (w *environment) noteUnseenLosses(ctx context.Context, s *server) error {
	for name, serial := range s.backupSerials {
		var z v1alpha1.DNSZone
		key := client.ObjectKey{Namespace: namespace, Name: objectOf(name, "")}
		if err := w.objects.Get(ctx, key, &z); client.IgnoreNotFound(err) != nil {
			return err
		}
		e := w.model.zones[name]
		unseen := func(o v1alpha1.ZoneServer) bool { return o.Name == namespace+"/"+s.name && o.Serial <= int64(serial) }
		if unmanaged, has := e.on[s.name]; has && slices.ContainsFunc(z.Status.Servers, unseen) {
			e.on[s.name] = e.withBackupValues(s.name, unmanaged)
		}
	}
	return nil
}

// start starts a stopped server. It ignores a failure on a full disk, because the server is started again once space is freed.
func (s *server) start(ctx context.Context, slowly bool) error {
	if running(s.Part) {
		return nil
	}
	start := s.Restart
	if slowly {
		start = s.startSlowly
	}
	err := start(ctx)
	failedOnFullDisk := err != nil && ctx.Err() == nil && s.full()
	if failedOnFullDisk {
		return nil
	}
	return err
}

func (w *environment) programs() map[string]*stack.Part {
	return map[string]*stack.Part{"controller": w.controller.Part, "webhook": w.webhook.Part, "follower": w.follower.Part}
}

// doOnProgram kills or restarts the controller, the webhook or the secondary.
func (w *environment) doOnProgram(ctx context.Context, do, name string) (err error) {
	part := w.programs()[name]
	if part == nil {
		return fmt.Errorf("%s %s: no such process", do, name)
	}
	switch {
	case do == "kill":
		w.kill(part)
	case running(part):
		return nil
	case name == "controller":
		return w.controller.Restart(ctx)
	case name == "follower":
		return w.follower.Restart(ctx)
	default:
		restarted, err := w.Webhook(ctx, w.webhookConfig)
		if err != nil {
			return err
		}
		w.webhook = restarted
		return w.ensureExternalDNS(ctx)
	}
	return nil
}

// ensureExternalDNS restarts external-dns, which exits if it cannot reach its webhook.
func (w *environment) ensureExternalDNS(ctx context.Context) error {
	if running(w.dns.Part) {
		return nil
	}
	restarted, err := w.ExternalDNS(ctx, w.dnsConfig)
	if err == nil {
		w.dns = restarted
	}
	return err
}

// clearFaults ends all faults, and starts all stopped processes.
func (w *environment) clearFaults(ctx context.Context) error {
	var errs []error
	for _, s := range w.servers {
		s.control.set(0, false)
		s.dns.set(0, false)
		errs = append(errs, s.free(), s.start(ctx, false))
	}
	for _, name := range []string{"controller", "webhook", "follower"} {
		errs = append(errs, w.doOnProgram(ctx, "start", name))
	}
	return errors.Join(append(errs, w.ensureExternalDNS(ctx))...)
}

// unexpectedExits describes the processes that exited without being killed.
func (w *environment) unexpectedExits() []string {
	parts := w.programs()
	for name, s := range w.servers {
		parts[name] = s.Part
	}
	var exits []string
	for name, part := range parts {
		if !running(part) && !w.killed[part] {
			exits = append(exits, fmt.Sprintf("%s exited unexpectedly:\n%s", name, part.LogTail(5)))
		}
	}
	return exits
}

func (w *environment) kill(p *stack.Part) {
	if running(p) {
		w.killed[p] = true
		p.Kill()
	}
}
