package rndc

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/zonecontroller/keyfile/clause"
)

// Zone is a zone in a view of the server.
type Zone struct {
	Name string
	View string // empty: the only view
}

// arguments returns the words of a command that identify the zone. It returns an error if the server would not parse a
// name as one word.
func (z Zone) arguments() (string, error) {
	name, err := backend.Name(z.Name)
	if err != nil {
		return "", err
	}
	if !isWord(name) {
		return "", fmt.Errorf(
			"zone %q: BIND's control channel only accepts names of letters, digits, dots, dashes, underscores and slashes",
			z.Name,
		)
	}
	if z.View == "" {
		return name, nil
	}
	if !isWord(z.View) {
		return "", fmt.Errorf("view %q: must be letters, digits, dots, dashes and underscores", z.View)
	}
	return name + " IN " + z.View, nil
}

func isWord(s string) bool {
	return clause.Plain(s) && !strings.HasPrefix(s, "-") && !strings.ContainsAny(s, ":!")
}

// Status returns the server's status.
func (c *Client) Status(ctx context.Context) (Status, error) {
	text, err := c.Do(ctx, "status")
	if err != nil {
		return Status{}, err
	}
	f := fields(text)
	return Status{f["version"], f}, nil
}

// AddZone adds a zone with the statements of its configuration.
func (c *Client) AddZone(ctx context.Context, z Zone, conf []clause.Statement) error {
	return c.configure(ctx, "addzone", z, conf)
}

// ModZone changes the configuration of a zone. If a secondary becomes a primary, BIND 9.18 reports success, but applies
// the change only at the next Reconfig.
func (c *Client) ModZone(ctx context.Context, z Zone, conf []clause.Statement) error {
	return c.configure(ctx, "modzone", z, conf)
}

func (c *Client) configure(ctx context.Context, verb string, z Zone, conf []clause.Statement) error {
	command, err := configCommand(verb, z, conf)
	if err == nil {
		_, err = c.Do(ctx, command)
	}
	return err
}

// configCommand returns the command that adds or changes a zone.
func configCommand(verb string, z Zone, conf []clause.Statement) (string, error) {
	args, err := z.arguments()
	if err != nil {
		return "", err
	}
	name, _, _ := strings.Cut(args, " ")
	if strings.Contains(name, "/") { // these commands have the syntax of named.conf, in which a slash ends a word
		args = `"` + name + `"` + strings.TrimPrefix(args, name)
	}
	block, err := clause.Block(conf...)
	if err != nil {
		return "", fmt.Errorf("zone %s: %w", z.Name, err)
	}
	return verb + " " + args + " " + block, nil
}

// DelZone deletes a zone. A zone of named.conf exists again after the next Reconfig. If files is true, the zone's file and journal are
// deleted, too, some time after the response. Otherwise the zone can be created again from its file.
func (c *Client) DelZone(ctx context.Context, z Zone, files bool) error {
	verb := "delzone"
	if files {
		verb += " -clean"
	}
	return c.runForZone(ctx, verb, z)
}

// ShowZone returns the statements of a zone's configuration.
func (c *Client) ShowZone(ctx context.Context, z Zone) ([]clause.Statement, error) {
	text, err := c.queryZone(ctx, "showzone", z)
	if err != nil {
		return nil, err
	}
	all, err := clause.Parse(text)
	if err != nil || len(all) != 1 || all[0].Block == nil {
		return nil, fmt.Errorf("rndc: showzone %s: cannot read %q", z.Name, text)
	}
	return all[0].Block, nil
}

// ZoneStatus returns the status of a zone, by field name: "type", "serial", "dynamic".
func (c *Client) ZoneStatus(ctx context.Context, z Zone) (map[string]string, error) {
	text, err := c.queryZone(ctx, "zonestatus", z)
	if err != nil {
		return nil, err
	}
	return fields(text), nil
}

// Freeze disables updates of a zone, and writes it to its file.
func (c *Client) Freeze(ctx context.Context, z Zone) error { return c.runForZone(ctx, "freeze", z) }

// Thaw reads the file of a frozen zone, and enables updates again.
func (c *Client) Thaw(ctx context.Context, z Zone) error { return c.runForZone(ctx, "thaw", z) }

// Sync tells the server to write a zone to its file. The server responds before the file is written.
func (c *Client) Sync(ctx context.Context, z Zone) error { return c.runForZone(ctx, "sync", z) }

// Notify notifies the secondaries of a zone.
func (c *Client) Notify(ctx context.Context, z Zone) error { return c.runForZone(ctx, "notify", z) }

// Reload reads the file of a zone again. It fails for a zone that is loaded and accepts updates.
func (c *Client) Reload(ctx context.Context, z Zone) error { return c.runForZone(ctx, "reload", z) }

// Refresh tells a secondary to check its primaries for a new serial.
func (c *Client) Refresh(ctx context.Context, z Zone) error { return c.runForZone(ctx, "refresh", z) }

// Retransfer tells a secondary to transfer the whole zone, regardless of the serial.
func (c *Client) Retransfer(ctx context.Context, z Zone) error {
	return c.runForZone(ctx, "retransfer", z)
}

// LoadKeys tells the server to apply the DNSSEC policy of a zone now.
func (c *Client) LoadKeys(ctx context.Context, z Zone) error { return c.runForZone(ctx, "loadkeys", z) }

// Reconfig tells the server to read its configuration again.
func (c *Client) Reconfig(ctx context.Context) error {
	_, err := c.Do(ctx, "reconfig")
	return err
}

// runForZone executes a command for a zone without returning its output.
func (c *Client) runForZone(ctx context.Context, verb string, z Zone) error {
	_, err := c.queryZone(ctx, verb, z)
	return err
}

// queryZone executes a command for a zone, and returns its output.
func (c *Client) queryZone(ctx context.Context, verb string, z Zone) (string, error) {
	args, err := z.arguments()
	if err != nil {
		return "", err
	}
	return c.Do(ctx, verb+" "+args)
}

// Is reports whether err is an error of the server with one of these results.
func Is(err error, results ...string) bool {
	var e *Error
	return errors.As(err, &e) && slices.Contains(results, e.Result)
}

// Results that callers check.
const (
	NotFound     = "not found"
	Exists       = "already exists"
	FileNotFound = "file not found"
	NotPermitted = "permission denied"
	NotLoaded    = "zone not loaded"
	Dynamic      = "dynamic zone"
	Failure      = "failure" // from showzone, this means that new zones are not allowed, or that the zone is built in
)

// Status is the status of a server.
type Status struct {
	Version string // for example "BIND 9.18.49-1 (Extended Support Version) <id:>"
	Fields  map[string]string
}

// fields parses lines such as "name: value".
func fields(text string) map[string]string {
	out := map[string]string{}
	for line := range strings.Lines(text) {
		if name, value, ok := strings.Cut(line, ":"); ok {
			out[strings.TrimSpace(name)] = strings.TrimSpace(value)
		}
	}
	return out
}
