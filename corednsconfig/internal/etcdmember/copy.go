package etcdmember

import (
	"errors"
	"fmt"
	"io"
	"os"
)

// CopyCommand is the command copy-program, with which an init container provides this program to etcd's container.
type CopyCommand struct {
	File string `arg:"" help:"File to write."`
}

// Run copies the running program.
func (c CopyCommand) Run() error {
	if err := copyProgram(c.File); err != nil {
		return fmt.Errorf("copy-program: %w", err)
	}
	return nil
}

func copyProgram(file string) error {
	program, err := os.Executable()
	if err != nil {
		return err
	}
	source, err := os.Open(program)
	if err != nil {
		return err
	}
	defer source.Close()
	target, err := os.OpenFile(file, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o755)
	if err != nil {
		return err
	}
	_, err = io.Copy(target, source)
	return errors.Join(err, target.Close())
}
