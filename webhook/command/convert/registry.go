package convert

import "github.com/spokedns/spokedns/webhook/dryrun/externaldns"

// storesOwnersElsewhere reports whether the registry is not in the zones. Such a registry stores set identifiers, which several views would
// change.
func (c *conversion) storesOwnersElsewhere() bool {
	registry := c.values.get("externalDNS.registry")
	return registry != "txt" && registry != "noop"
}

// convertDynamoDB gives external-dns's own container what it needs to reach DynamoDB. It must run before the other
// conversions, which remove the flags that they have converted. It only handles the first instance; checkRegistry reports the others.
func (in *instance) convertDynamoDB() {
	if in.values.get("externalDNS.registry") != "dynamodb" || in != in.instances[0] {
		return
	}
	for _, e := range in.env {
		if isPathOfMountedFile := in.mountAt(e.Value) != nil; isPathOfMountedFile {
			in.problem("With --registry=dynamodb, external-dns needs the file in %s, which the chart cannot mount. "+
				"Set the credentials in webhook.externalDNS.env.", e.Name)
		} else if neededVariable.MatchString(e.Name) { // such as AWS_REGION or HTTPS_PROXY
			in.values.add("externalDNS.env", in.printable(e)) // a credential becomes a reference to a Secret
		}
	}
	for _, flag := range []string{"aws-assume-role", "aws-api-retries"} {
		for _, arg := range externaldns.FormatFlag(flag, in.peek(flag)) {
			in.values.add("externalDNS.extraArgs", arg)
		}
	}
	if flag := "aws-assume-role-external-id"; in.flags[flag] != nil {
		in.problem("With --registry=dynamodb, also set %s in webhook.externalDNS.env.", variableOf(flag))
	}
	if in.cloud() != "aws" {
		in.convertIdentity("aws.roleArn", "eks.amazonaws.com/role-arn")
	}
}

// checkRegistry reports the limits of a registry outside the zones.
func (c *conversion) checkRegistry() {
	if !c.storesOwnersElsewhere() {
		return
	}
	registry := c.values.get("externalDNS.registry")
	for _, in := range c.instances[1:] {
		in.problem("With --registry=%s, its records cannot get another owner or view, so %s.", registry, ownRelease)
	}
	c.instances[0].note("Check that the rules keep all its names: plan cannot read --registry=%s, and shows no deletions.", registry)
	c.planFlags = externaldns.MergeFlags([]string{"--registry=noop", "--policy=upsert-only"}, c.planFlags)
}
