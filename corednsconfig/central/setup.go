package central

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path/filepath"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/spokedns/spokedns/corednsconfig/etcdclient"
	"github.com/spokedns/spokedns/internal/sleep"
)

// SetupOptions are the options of the command central-setup.
type SetupOptions struct {
	etcdclient.Options `embed:""` // of etcd's user root

	Config    string        `name:"config" env:"-" help:"File that describes the central DNS." placeholder:"FILE" required:""`
	Passwords string        `name:"passwords" env:"-" help:"Directory of password files, each named after its user. Users without a file authenticate with a certificate issued to their name." placeholder:"DIRECTORY"`
	Timeout   time.Duration `name:"timeout" env:"-" help:"Overall timeout. etcd needs about 0.1 s per password." default:"10m"`
	Watch     bool          `name:"watch" env:"-" help:"Keep running, and only set etcd up whenever its authentication is off, as after a loss of its data. The timeout applies to each setup."`
}

// Setup configures etcd as the file describes: users and roles, the keys of the zones, and finally authentication. It
// writes one line to w for each change, and while it waits for etcd. It can be repeated, and must be after changes of the file or a
// password. With Watch, it runs until ctx ends.
func Setup(ctx context.Context, o SetupOptions, w io.Writer) error {
	o.Timeout = cmp.Or(o.Timeout, 10*time.Minute)
	_, err := Load(o.Config)
	switch err = errors.Join(err, o.Validate()); {
	case err != nil:
	case o.Watch:
		o.watch(ctx, w)
	default:
		err = o.run(ctx, w)
	}
	if err != nil {
		return fmt.Errorf("central-setup: %w", err)
	}
	return nil
}

// run sets etcd up once, with the current contents of the files.
func (o SetupOptions) run(ctx context.Context, w io.Writer) error {
	c, err := Load(o.Config)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeoutCause(ctx, o.Timeout, fmt.Errorf("etcd at %s took longer than %s", o.Servers(), o.Timeout))
	defer cancel()
	for attempt := 1; ; attempt++ {
		changed, err := o.setup(ctx, c.Landscape, w)
		for _, line := range changed {
			fmt.Fprintln(w, line)
		}
		// A new etcd gets both the chart's Job and the setup that watches it. etcd refuses a request if the other one has just replaced a
		// user, or turned authentication on.
		const maxAttempts = 5
		_, isRefusal := errors.AsType[rpctypes.EtcdError](err)
		if isRefusal && attempt < maxAttempts && sleep.For(ctx, sleep.Jitter(ctx, time.Second)) == nil {
			continue
		}
		if err != nil && ctx.Err() != nil {
			err = fmt.Errorf("%w: %w", context.Cause(ctx), err)
		}
		return err
	}
}

// Validate returns one error for each invalid option.
func (o SetupOptions) Validate() error {
	err := o.Options.Validate()
	if o.Username != "" && o.Username != "root" {
		err = errors.Join(err, fmt.Errorf("username is %q: must be root, the only user that may change users", o.Username))
	}
	return err
}

func (o SetupOptions) setup(ctx context.Context, l Landscape, w io.Writer) ([]string, error) {
	passwords, err := o.passwords(l)
	if err != nil {
		return nil, err
	}
	rootPassword := ""
	if o.PasswordFile != "" {
		if rootPassword, err = etcdclient.Password(o.PasswordFile); err != nil {
			return nil, err
		}
	}

	if err := o.awaitEtcd(ctx, w); err != nil {
		return nil, err
	}
	client, err := etcdclient.Connect(ctx, o.Options, o.Timeout)
	if err != nil {
		return nil, err
	}
	defer client.Close()

	changed, err := Apply(ctx, client, l, passwords)
	if err != nil {
		return changed, err
	}
	keys, err := Seed(ctx, client, l)
	for _, key := range keys {
		changed = append(changed, "wrote "+key)
	}
	if err != nil {
		return changed, err
	}
	wasOff, err := Enable(ctx, client, rootPassword)
	if wasOff {
		changed = append(changed, "turned authentication on")
	}
	return changed, err
}

// awaitEtcd waits until etcd responds, if only with an error. Meanwhile, it writes the reason to w, because the timeout is long.
func (o SetupOptions) awaitEtcd(ctx context.Context, w io.Writer) error {
	const reportInterval = 15 * time.Second
	anonymous := o.Options
	anonymous.Username, anonymous.PasswordFile = "", ""
	client, err := etcdclient.Connect(ctx, anonymous, o.Timeout)
	if err != nil {
		return err
	}
	defer client.Close()

	for {
		attempt, cancel := context.WithTimeout(ctx, reportInterval)
		_, err := client.MemberList(attempt)
		cancel()
		switch {
		case ctx.Err() != nil:
			return err
		case !errors.Is(err, context.DeadlineExceeded):
			return nil
		}
		fmt.Fprintf(w, "waiting for etcd at %s: %v\n", o.Servers(), err)
	}
}

// passwords reads the existing password files. It returns nil if no directory is set.
func (o SetupOptions) passwords(l Landscape) (map[string]string, error) {
	if o.Passwords == "" {
		return nil, nil
	}
	passwords := map[string]string{}
	for _, role := range l.Roles() {
		password, err := etcdclient.Password(filepath.Join(o.Passwords, role.Name))
		switch {
		case errors.Is(err, fs.ErrNotExist): // the user authenticates with a certificate
		case err != nil:
			return nil, err
		case password == "":
			return nil, fmt.Errorf("the password of user %s in %s is empty: put one into the file, or delete the file", role.Name, o.Passwords)
		default:
			passwords[role.Name] = password
		}
	}
	return passwords, nil
}
