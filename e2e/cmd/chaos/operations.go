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
func (env *environment) do(ctx context.Context, s step) error {
	var args [3]string // missing arguments are empty
	copy(args[:], s.args)
	if server := env.servers[args[0]]; server != nil {
		return env.doOnServer(ctx, server, s.operation, args[1])
	}
	switch s.operation {
	case "kill", "start":
		return env.doOnProgram(ctx, s.operation, args[0])
	case "rebuild":
		return env.rebuild(ctx)
	}
	zone, name, value := args[0], args[1], args[2]
	if s.operation == "zone" {
		group := strings.Split(zone, ".")[1] // zones are named <name>.<group>.example
		return env.makeZone(ctx, zone, group)
	}
	return env.doOnZone(ctx, s, zone, name, value)
}

// doOnZone executes an operation on an existing zone.
func (env *environment) doOnZone(ctx context.Context, s step, zone, name, value string) error {
	e := env.model.zones[zone]
	if e == nil {
		return fmt.Errorf("%s: there is no zone %s", s, zone)
	}
	switch s.operation {
	case "unzone":
		e.deleted = true
		return env.api.Delete(ctx, zoneObject(zone, e.group, "0"))
	case "settings":
		// The argument is a number. Only its last digit is used, because more would make the refresh longer than the expiry.
		digit := name[max(0, len(name)-1):]
		e.setDesired(zone+". SOA", soa(zone, digit))
		return env.api.ApplyYAML(ctx, zoneObject(zone, e.group, digit))
	case "typo", "untypo":
		return env.typo(ctx, zone, name)
	case "move":
		return env.move(ctx, zone, name)
	case "mistake":
		return env.mistake(ctx, zone, name, value)
	case "write":
		env.otherWriter.write(ctx, zone, name, "60 \"by hand "+value+"\"")
	case "erase":
		env.otherWriter.write(ctx, zone, name, "")
	case "meddle":
		env.otherWriter.meddle(ctx, zone, keyOf(zone, name))
	case "record":
		delete(e.ignored, keyOf(zone, name))
		delete(e.mistaken, name)
		e.setDesired(keyOf(zone, name), "300 "+valueOf(name, value))
		return env.api.ApplyYAML(ctx, record(zone, name, name, strings.Trim(valueOf(name, value), `"`)))
	case "unrecord":
		delete(e.mistaken, name)
		e.setDesired(keyOf(zone, name), "")
		return env.api.Delete(ctx, record(zone, name, name))
	case "crowd", "uncrowd":
		return env.crowd(ctx, e, zone, name, s.operation == "crowd")
	case "ingress":
		for key, published := range publishedFor(zone, name, value) {
			e.setDesired(key, published)
			delete(e.ignored, key)
		}
		return env.api.ApplyYAML(ctx, ingress(zone, name, value))
	case "uningress":
		for key := range publishedFor(zone, name, value) {
			e.setDesired(key, "")
		}
		return env.api.Delete(ctx, ingress(zone, name, "0"))
	default:
		return fmt.Errorf("%s: no such operation", s)
	}
	return nil
}

// doOnServer executes an operation on a primary.
func (env *environment) doOnServer(ctx context.Context, s *server, operation, value string) error {
	switch operation {
	case "kill":
		env.kill(s.Part)
	case "start":
		return s.start(ctx, atFullSpeed)
	case "crawl":
		return s.start(ctx, throttled)
	case "backup":
		err := s.backUp(env.model)
		s.backupSerials = env.serialsOn(ctx, s)
		return err
	case "restore", "empty":
		s.serials = env.serialsOn(ctx, s)
		env.kill(s.Part)
		if err := s.free(); err != nil {
			return err
		}
		if operation == "restore" {
			if err := errors.Join(s.restore(env.model), env.noteUnseenLosses(ctx, s)); err != nil {
				return err
			}
			return s.start(ctx, atFullSpeed)
		}
		env.model.emptied(s.name)
		if err := dropData(s.Dir); err != nil {
			return err
		}
		return s.start(ctx, atFullSpeed)
	case "catchup":
		env.otherWriter.catchUp(ctx, s.name)
		env.model.overtaken(s.name)
	case "fill":
		return s.fill()
	case "free":
		return s.free()
	case "slow":
		ms, err := strconv.Atoi(value)
		s.control.slowDown(time.Duration(ms) * time.Millisecond)
		return err
	case "cut":
		s.control.disconnect()
		s.dns.disconnect()
	case "open":
		s.control.reset()
		s.dns.reset()
	default:
		return fmt.Errorf("%s %s: no such operation", operation, s.name)
	}
	return nil
}

// serialsOn returns the serials of the zones that a server answers.
func (env *environment) serialsOn(ctx context.Context, s *server) map[string]uint32 {
	serials := map[string]uint32{}
	for name, e := range env.model.zones {
		if _, has := e.unmanagedOn[s.name]; has && !e.deleted {
			if serial, err := serialOf(ctx, s.Addr, name); err == nil {
				serials[name] = serial
			}
		}
	}
	return serials
}

// noteUnseenLosses finds the zones in which the controller has seen no serial newer than the restored backup's. It cannot distinguish
// their lost records from those that were only written to another primary, and reports that the primaries differ.
func (env *environment) noteUnseenLosses(ctx context.Context, s *server) error {
	for name, serial := range s.backupSerials {
		var z v1alpha1.DNSZone
		key := client.ObjectKey{Namespace: namespace, Name: objectOf(name, "")}
		if err := env.objects.Get(ctx, key, &z); client.IgnoreNotFound(err) != nil {
			return err
		}
		e := env.model.zones[name]
		unseen := func(o v1alpha1.ZoneServer) bool { return o.Name == namespace+"/"+s.name && o.Serial <= int64(serial) }
		if unmanaged, has := e.unmanagedOn[s.name]; has && slices.ContainsFunc(z.Status.Servers, unseen) {
			e.unmanagedOn[s.name] = e.withBackupValues(s.name, unmanaged)
		}
	}
	return nil
}

// Whether a server starts slowly.
const (
	throttled   = true
	atFullSpeed = false
)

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

func (env *environment) programs() map[string]*stack.Part {
	return map[string]*stack.Part{"controller": env.controller.Part, "webhook": env.webhook.Part, "follower": env.follower.Part}
}

// doOnProgram kills or restarts the controller, the webhook or the secondary.
func (env *environment) doOnProgram(ctx context.Context, operation, name string) (err error) {
	part := env.programs()[name]
	if part == nil {
		return fmt.Errorf("%s %s: no such process", operation, name)
	}
	switch {
	case operation == "kill":
		env.kill(part)
	case running(part):
		return nil
	case name == "controller":
		return env.controller.Restart(ctx)
	case name == "follower":
		return env.follower.Restart(ctx)
	default:
		restarted, err := env.Webhook(ctx, env.webhookConfig)
		if err != nil {
			return err
		}
		env.webhook = restarted
		return env.ensureExternalDNS(ctx)
	}
	return nil
}

// ensureExternalDNS restarts external-dns, which exits if it cannot reach its webhook.
func (env *environment) ensureExternalDNS(ctx context.Context) error {
	if running(env.dns.Part) {
		return nil
	}
	restarted, err := env.ExternalDNS(ctx, env.dnsConfig)
	if err == nil {
		env.dns = restarted
	}
	return err
}

// clearFaults ends all faults, and starts all stopped processes.
func (env *environment) clearFaults(ctx context.Context) error {
	var errs []error
	for _, s := range env.servers {
		s.control.reset()
		s.dns.reset()
		errs = append(errs, s.free(), s.start(ctx, atFullSpeed))
	}
	for _, name := range []string{"controller", "webhook", "follower"} {
		errs = append(errs, env.doOnProgram(ctx, "start", name))
	}
	return errors.Join(append(errs, env.ensureExternalDNS(ctx))...)
}

// unexpectedExits describes the processes that exited without being killed.
func (env *environment) unexpectedExits() []string {
	parts := env.programs()
	for name, s := range env.servers {
		parts[name] = s.Part
	}
	var exits []string
	for name, part := range parts {
		if !running(part) && !env.killed[part] {
			exits = append(exits, fmt.Sprintf("%s exited unexpectedly:\n%s", name, part.LogTail(5)))
		}
	}
	return exits
}

func (env *environment) kill(p *stack.Part) {
	if running(p) {
		env.killed[p] = true
		p.Kill()
	}
}
