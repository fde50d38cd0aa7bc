package main

// The examples in the help of each command. docs/reference/commands.md is generated from the help.

func (*runCommand) Help() string {
	return `Example:

    corednsconfig run --namespace=dns`
}

func (planCommand) Help() string {
	return `Example:

    corednsconfig plan --kubeconfig=spoke.kubeconfig \
        --zone=openmcp.cluster --upstream=10.0.0.53`
}

func (removeCommand) Help() string {
	return `Example:

    corednsconfig remove landscape --kubeconfig=management.kubeconfig`
}

func (rightsCommand) Help() string {
	return `Examples:

    corednsconfig rights --mode=Plan
    corednsconfig rights --forwarding=forwarding.yaml`
}

func (lintCommand) Help() string {
	return `Example:

    corednsconfig lint-etcd --endpoints=https://etcd.example.org:2379 \
        --tls-ca-file=ca.crt --tls-cert-file=tls.crt --tls-key-file=tls.key \
        --zone=openmcp.cluster`
}

func (corefileCommand) Help() string {
	return `Example:

    corednsconfig central-corefile --config=central.yaml`
}

func (setupCommand) Help() string {
	return `Example:

    corednsconfig central-setup --endpoints=https://etcd.example.org:2379 \
        --tls-ca-file=ca.crt --tls-cert-file=root.crt --tls-key-file=root.key \
        --config=central.yaml`
}
