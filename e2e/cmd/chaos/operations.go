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
	subject := s.arg(0) // a primary, a program or a zone
	if server := env.servers[subject]; server != nil {
		return env.doOnServer(ctx, server, s)
	}
	switch s.operation {
	case "kill", "start":
		return env.doOnProgram(ctx, s.operation, subject)
	case "rebuild":
		return env.rebuild(ctx)
	case "zone":
		group := strings.Split(subject, ".")[1] // zones are named <name>.<group>.example
		return env.makeZone(ctx, subject, group)
	default:
		return env.doOnZone(ctx, subject, s)
	}
}

// arg returns an argument of the step, or "" if it has fewer.
func (s step) arg(i int) string {
	if i >= len(s.args) {
		return ""
	}
	return s.args[i]
}

// doOnZone executes an operation on an existing zone, and updates the model to what DNS must contain afterwards.
func (env *environment) doOnZone(ctx context.Context, zone string, s step) error {
	e := env.model.zones[zone]
	if e == nil {
		return fmt.Errorf("%s: there is no zone %s", s, zone)
	}
	switch s.operation {
	case "unzone":
		e.deleted = true
		return env.api.Delete(ctx, zoneObject(zone, e.group, initialRefresh))
	case "settings":
		// Only the last digit of the number is used, because more would make the refresh longer than the expiry.
		number := s.arg(1)
		lastDigit := number[max(0, len(number)-1):]
		refresh := "3600" + lastDigit
		e.setDesired(zone+". SOA", soa(zone, refresh))
		return env.api.ApplyYAML(ctx, zoneObject(zone, e.group, refresh))
	case "typo", "untypo":
		misspelledField := s.arg(1) // none for "untypo"
		return env.typo(ctx, zone, misspelledField)
	case "move":
		newGroup := s.arg(1)
		return env.move(ctx, zone, newGroup)
	default:
		return env.doOnName(ctx, e, s)
	}
}

// doOnName executes an operation on one name of a zone, for example "record web.solo.example r1 17".
func (env *environment) doOnName(ctx context.Context, e *expected, s step) error {
	zone, name, value := s.arg(0), s.arg(1), s.arg(2)
	switch s.operation {
	case "mistake":
		return env.mistake(ctx, zone, name, value)
	case "write":
		env.otherWriter.write(ctx, zone, name, "60 \"by hand "+value+"\"")
	case "erase":
		env.otherWriter.write(ctx, zone, name, absent)
	case "meddle":
		env.otherWriter.meddle(ctx, zone, keyOf(zone, name))
	case "record":
		delete(e.ignored, keyOf(zone, name))
		delete(e.mistaken, name)
		e.setDesired(keyOf(zone, name), "300 "+valueOf(name, value))
		return env.api.ApplyYAML(ctx, record(zone, name, name, specValueOf(name, value)))
	case "unrecord":
		delete(e.mistaken, name)
		e.setDesired(keyOf(zone, name), absent)
		return env.deleteRecord(ctx, zone, name, name)
	case "crowd":
		return env.crowd(ctx, e, zone, name)
	case "uncrowd":
		return env.uncrowd(ctx, e, zone, name)
	case "ingress":
		for key, published := range publishedFor(zone, name, value) {
			e.setDesired(key, published)
			delete(e.ignored, key)
		}
		return env.api.ApplyYAML(ctx, ingress(zone, name, value))
	case "uningress":
		for key := range publishedFor(zone, name, value) {
			e.setDesired(key, absent)
		}
		return env.api.Delete(ctx, ingress(zone, name, "0"))
	default:
		return fmt.Errorf("%s: no such operation", s)
	}
	return nil
}

// doOnServer executes an operation on a primary.
func (env *environment) doOnServer(ctx context.Context, s *server, action step) error {
	switch action.operation {
	case "kill":
		env.kill(s.Part)
	case "start":
		return s.start(ctx, atFullSpeed)
	case "crawl":
		return s.start(ctx, throttled)
	case "backup":
		return env.backUpServer(ctx, s)
	case "restore":
		return env.restartFromBackup(ctx, s)
	case "empty":
		return env.restartWithoutData(ctx, s)
	case "catchup":
		env.otherWriter.catchUp(ctx, s.name)
		env.model.overtaken(s.name)
	case "fill":
		return s.fill()
	case "free":
		return s.free()
	case "slow":
		ms, err := strconv.Atoi(action.arg(1))
		s.control.slowDown(time.Duration(ms) * time.Millisecond)
		return err
	case "cut":
		s.control.disconnect()
		s.dns.disconnect()
	case "open":
		s.control.reset()
		s.dns.reset()
	default:
		return fmt.Errorf("%s %s: no such operation", action.operation, s.name)
	}
	return nil
}

func (env *environment) backUpServer(ctx context.Context, s *server) error {
	err := s.backUp(env.model)
	s.backupSerials = env.serialsOn(ctx, s)
	return err
}

func (env *environment) restartFromBackup(ctx context.Context, s *server) error {
	if err := env.stopForDataLoss(ctx, s); err != nil {
		return err
	}
	if err := errors.Join(s.restore(env.model), env.allowUndetectableLosses(ctx, s)); err != nil {
		return err
	}
	return s.start(ctx, atFullSpeed)
}

func (env *environment) restartWithoutData(ctx context.Context, s *server) error {
	if err := env.stopForDataLoss(ctx, s); err != nil {
		return err
	}
	env.model.emptied(s.name)
	if err := dropData(s.Dir); err != nil {
		return err
	}
	return s.start(ctx, atFullSpeed)
}

// stopForDataLoss notes a server's serials for a later "catchup", kills the server, and frees its disk if it was filled.
func (env *environment) stopForDataLoss(ctx context.Context, s *server) error {
	s.serials = env.serialsOn(ctx, s)
	env.kill(s.Part)
	return s.free()
}

// serialsOn returns the serials of the zones that a server answers.
func (env *environment) serialsOn(ctx context.Context, s *server) map[string]uint32 {
	serials := map[string]uint32{}
	for name, e := range env.model.zones {
		if e.hasPrimary(s.name) && !e.deleted {
			if serial, err := serialOf(ctx, s.Addr, name); err == nil {
				serials[name] = serial
			}
		}
	}
	return serials
}

// allowUndetectableLosses makes the model accept the backup's records in the zones in which the controller cannot notice the restore. That
// is the case if it has never seen a serial newer than the backup's. Lost records then look like records that were only written to another
// primary, so the controller only reports that the primaries differ.
func (env *environment) allowUndetectableLosses(ctx context.Context, s *server) error {
	for name, backupSerial := range s.backupSerials {
		var z v1alpha1.DNSZone
		key := client.ObjectKey{Namespace: namespace, Name: objectOf(name, zoneItself)}
		if err := env.objects.Get(ctx, key, &z); client.IgnoreNotFound(err) != nil {
			return err
		}
		e := env.model.zones[name]
		sawNoNewerSerial := slices.ContainsFunc(z.Status.Servers, func(seen v1alpha1.ZoneServer) bool {
			return seen.Name == namespace+"/"+s.name && seen.Serial <= int64(backupSerial)
		})
		if e.hasPrimary(s.name) && sawNoNewerSerial {
			e.unmanagedOn[s.name] = e.withBackupValues(s.name)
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
func (env *environment) doOnProgram(ctx context.Context, operation, name string) error {
	part := env.programs()[name]
	if part == nil {
		return fmt.Errorf("%s %s: no such process", operation, name)
	}
	if operation == "kill" {
		env.kill(part)
		return nil
	}
	if running(part) {
		return nil
	}
	switch name {
	case "controller":
		return env.controller.Restart(ctx)
	case "follower":
		return env.follower.Restart(ctx)
	default:
		return env.restartWebhook(ctx)
	}
}

func (env *environment) restartWebhook(ctx context.Context) error {
	restarted, err := env.Webhook(ctx, env.webhookConfig)
	if err != nil {
		return err
	}
	env.webhook = restarted
	return env.ensureExternalDNS(ctx)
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
