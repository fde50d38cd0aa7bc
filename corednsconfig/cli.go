package main

import (
	"context"

	"github.com/spokedns/spokedns/corednsconfig/central"
	"github.com/spokedns/spokedns/corednsconfig/etcdlint"
	"github.com/spokedns/spokedns/corednsconfig/internal/authority"
	"github.com/spokedns/spokedns/corednsconfig/internal/etcdmember"
	"github.com/spokedns/spokedns/internal/process"
	"github.com/spokedns/spokedns/internal/program"
)

const about = `Make every cluster of a landscape forward its base domain to the central DNS.

DNSForwarding objects specify what is forwarded. A change is tested before it is written, checked on
every replica afterwards, and rolled back if the cluster's own names stop resolving.

    corednsconfig run --namespace=dns
    corednsconfig plan --kubeconfig=spoke.kubeconfig --zone=openmcp.cluster --upstream=10.0.0.53

A flag wins over its environment variable, in brackets below.`

// commandLine contains all commands and flags. The environment variable of a flag is its name in upper case: --log-level is
// LOG_LEVEL.
type commandLine struct {
	Run             runCommand      `cmd:"" help:"Keep all clusters configured as the DNSForwardings specify."`
	Plan            planCommand     `cmd:"" help:"Print the changes to one cluster as a unified diff, without making them."`
	Remove          removeCommand   `cmd:"" help:"Delete DNSForwardings, and wait until the forwarding rules of all deleted ones are removed. Run it before you remove the controller."`
	Rights          rightsCommand   `cmd:"" help:"Print the RBAC objects that a cluster needs."`
	LintEtcd        lintCommand     `cmd:"" help:"Check the keys of the central etcd."`
	CentralCorefile corefileCommand `cmd:"" help:"Print the Corefile of the central CoreDNS."`
	CentralSetup    setupCommand    `cmd:"" help:"Create the users, permissions and keys of the central etcd."`

	CentralMember       etcdmember.Command     `cmd:"" hidden:"" help:"Start a member of the central etcd, which joins again if it has lost its data."`
	CentralCertificates authority.Command      `cmd:"" hidden:"" help:"Create the CA of the central etcd and its certificates as Secrets."`
	CopyProgram         etcdmember.CopyCommand `cmd:"" hidden:"" help:"Copy this program to a file."`

	program.Log `embed:""`
}

type corefileCommand struct {
	Config string `required:"" placeholder:"FILE" help:"File that describes the central DNS."`
}

func (c corefileCommand) Run(s process.Streams) error { return central.RunCorefile(c.Config, s.Stdout) }

type lintCommand struct {
	etcdlint.Options `embed:""`
}

func (c lintCommand) Run(ctx context.Context, s process.Streams) error {
	return etcdlint.Run(ctx, c.Options, s.Stdout)
}

type setupCommand struct {
	central.SetupOptions `embed:""`
}

func (c setupCommand) Run(ctx context.Context, s process.Streams) error {
	return central.Setup(ctx, c.SetupOptions, s.Stdout)
}
