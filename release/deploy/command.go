package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// command returns a command whose errors the user sees.
func command(ctx context.Context, program string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.Stderr = os.Stderr
	// If Helm is killed, the release stays pending, and Helm refuses the next upgrade.
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) }
	return cmd
}

// output runs a command, and returns its output.
func output(cmd *exec.Cmd) (string, error) {
	out, err := cmd.Output()
	return strings.TrimSpace(string(out)), failure(cmd, err)
}

// show runs a command, and prints its output.
func show(cmd *exec.Cmd) error {
	cmd.Stdout = os.Stdout
	return failure(cmd, cmd.Run())
}

func failure(cmd *exec.Cmd, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%s %s: %w", filepath.Base(cmd.Args[0]), cmd.Args[1], err)
}

// quiet hides the errors of a command whose result is optional.
func quiet(cmd *exec.Cmd) *exec.Cmd {
	cmd.Stderr = nil
	return cmd
}
