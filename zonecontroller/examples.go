package main

// The examples in the help of each command. docs/reference/commands.md is generated from the help.

func (*runCommand) Help() string {
	return `Example:

    zonecontroller run --namespace=dns`
}

func (retireCommand) Help() string {
	return `Example:

    zonecontroller retire --namespace=dns --kubeconfig=kubeconfig`
}

func (rightsCommand) Help() string {
	return `Example:

    zonecontroller rights --namespace=dns --server-namespace=dns`
}

func (importCommand) Help() string {
	return `Examples:

    zonecontroller import --server=10.0.0.53 --zone=example.org \
        --tsig-file=key.conf --selector=dns=main
    zonecontroller import --file=db.example.org --zone=example.org \
        --selector=dns=main`
}

func (exportCommand) Help() string {
	return `Examples:

    zonecontroller export --server=10.0.0.53 --zone=example.org \
        --tsig-file=key.conf
    zonecontroller export --zone=example.org --namespace=dns`
}
