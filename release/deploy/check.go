package main

import (
	"context"
	"fmt"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/spokedns/spokedns/internal/sleep"
	"github.com/spokedns/spokedns/release/images"
)

// check runs doctor. That only checks the webhook, so a release without one ends with its pods.
func check(ctx context.Context, r release, build images.Options) error {
	pods, err := r.newWebhookPods(ctx)
	if err != nil {
		return err
	}
	if len(pods) == 0 {
		heading("pods")
		return show(r.kubectl(ctx, "get", "pods", "--selector=app.kubernetes.io/instance="+r.name))
	}
	heading("spokedns doctor")
	program := filepath.Join(build.Root, "bin", "images", "programs", "spokedns")
	if err := build.Compile(ctx, "webhook", runtime.GOOS, runtime.GOARCH, program); err != nil {
		return err
	}
	doctor := func() *exec.Cmd { return command(ctx, program, r.doctorArgs(pods[0], build.Programs)...) }
	report, err := output(doctor())
	const firstSynchronization = 10 * time.Second // a pod is ready before it has become the leader
	if err != nil && sleep.For(ctx, firstSynchronization) == nil {
		return show(doctor())
	}
	fmt.Println(report)
	return err
}

// doctorArgs returns the arguments that check a pod. Until an object requests a name, only a test record shows whether the credentials may
// write. An image that was not built here can be of a release that lacks this flag.
func (r release) doctorArgs(pod string, built []string) []string {
	args := []string{"doctor", "--context", r.context, "--namespace", r.namespace, "--pod", pod}
	if slices.Contains(built, "webhook") {
		args = append(args, "--try-write")
	}
	return args
}

// newWebhookPods returns the names of the release's pods of the webhook. It waits for the replaced ones to end, because one of them can
// still be the leader.
func (r release) newWebhookPods(ctx context.Context) ([]string, error) {
	const replaced = "*"
	deadline := time.Now().Add(time.Minute) // a pod on a failed node does not end
	announce := sync.OnceFunc(func() { fmt.Println("The replaced pods need up to half a minute to end.") })
	for {
		out, err := output(r.kubectl(ctx, "get", "pods", "--field-selector=status.phase=Running",
			"--selector=app.kubernetes.io/name=spokedns-webhook,app.kubernetes.io/instance="+r.name,
			"--output=go-template={{range .items}}{{if .metadata.deletionTimestamp}}"+replaced+"{{else}}{{.metadata.name}}{{end}} {{end}}"))
		if !strings.Contains(out, replaced) || time.Now().After(deadline) || sleep.For(ctx, time.Second) != nil {
			return strings.Fields(strings.ReplaceAll(out, replaced, "")), err
		}
		announce()
	}
}
