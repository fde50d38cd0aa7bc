// Command demo starts a small hub-and-spoke landscape on loopback, deploys a few samples, shows the answers of each DNS server,
// and keeps everything running for experiments. With -once it exits after the table, successfully only if every answer is correct.
// Other flags select other scenes: -wan a site whose address changes, -fleet two clusters that resolve each other's names,
// -cluster the default scene with running pods, installed by helm, and -zones zones and records as objects on two servers.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"syscall"
)

func main() {
	once := flag.Bool("once", os.Getenv("ONCE") != "", "exit after the table, with status 0 only if every answer is correct")
	wan := flag.Bool("wan", os.Getenv("WAN") != "", "show a site whose address changes")
	fleet := flag.Bool("fleet", os.Getenv("FLEET") != "", "show two clusters that resolve each other's names")
	zones := flag.Bool("zones", os.Getenv("ZONES") != "", "show zones and records as objects on two servers, one of which is emptied")
	cluster := flag.Bool("cluster", os.Getenv("CLUSTER") != "", "show the default scene with running pods, installed by helm")
	flag.Parse()

	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	newScene := hubAndSpoke
	switch {
	case *wan:
		newScene = changingSite
	case *fleet:
		newScene = twoClusters
	case *zones:
		newScene = zonesAsObjects
	case *cluster:
		newScene = inCluster
	}

	err := run(ctx, newScreen(os.Stdout), *once, newScene)
	interrupted := ctx.Err() != nil
	stop()
	switch {
	case err == nil:
		return
	case interrupted:
		os.Exit(130) // as a shell expects after Ctrl-C
	case errors.Is(err, errWrongAnswer):
		os.Exit(1)
	default:
		fmt.Fprintf(os.Stderr, "\ndemo: %v\n", err)
		os.Exit(1)
	}
}

// errWrongAnswer means that the printed table contains a wrong answer.
var errWrongAnswer = errors.New("not every answer is right")

// scene is one of the demos.
type scene interface {
	// start brings everything up, one visible step after the other.
	start(ctx context.Context, out *screen) error
	// play runs the scene, and reports whether all answers are correct.
	play(ctx context.Context, out *screen) (correct bool, err error)
	// printNextSteps prints commands to try.
	printNextSteps(out *screen)
	// exited reports a process that exited unexpectedly. It returns nil if the scene watches no processes.
	exited() <-chan error
	Close()
}

func run(ctx context.Context, out *screen, once bool, newScene func(dir string) (title string, s scene)) (err error) {
	dir, err := os.MkdirTemp("", "spokedns-demo-")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	title, s := newScene(dir)
	out.printf("\n  %s  %s\n\n", out.bold("spokedns"), title)

	// The simulated cloud always stops before the processes do.
	ctx, cancel := context.WithCancel(ctx)
	defer s.Close()
	defer cancel()

	if err := s.start(ctx, out); err != nil {
		return err
	}
	correct, err := s.play(ctx, out)
	if err != nil {
		return err
	}
	if once {
		if !correct {
			return errWrongAnswer
		}
		return nil
	}

	s.printNextSteps(out)
	select {
	case <-ctx.Done():
	case err = <-s.exited():
	}
	out.printf("\n  Stopping everything …")
	cancel()
	s.Close()
	out.printf(" nothing is left running.\n")
	return err
}
