// Package ownership reads and names the ownership records of external-dns: TXT records in which its registry stores the owner of each
// record. Their names and values depend on the flags of external-dns.
package ownership

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/spokedns/spokedns/internal/ownername"
	"github.com/spokedns/spokedns/internal/setting"
)

// Config contains the flags of external-dns that affect ownership, with the same defaults.
type Config struct {
	Registry               string `yaml:"registry" default:"txt" enum:"txt,noop,dynamodb,aws-sd,crd" placeholder:"KIND" help:"The --registry of external-dns. Failover works with txt and noop; with any other, records are updated at external-dns's next synchronization."`
	TXTOwnerID             string `yaml:"txtOwnerID" default:"default" placeholder:"ID" help:"The --txt-owner-id of external-dns."`
	TXTPrefix              string `yaml:"txtPrefix" placeholder:"TEXT" help:"The --txt-prefix of external-dns."`
	TXTSuffix              string `yaml:"txtSuffix" placeholder:"TEXT" help:"The --txt-suffix of external-dns."`
	TXTWildcardReplacement string `yaml:"txtWildcardReplacement" placeholder:"LABEL" help:"The --txt-wildcard-replacement of external-dns."`
	TXTEncryptAESKey       string `yaml:"txtEncryptAESKey" name:"txt-encrypt-aes-key" placeholder:"KEY" help:"The --txt-encrypt-aes-key of external-dns, if it encrypts ownership records. Both programs read it from the same environment variable."`
	Namespace              string `yaml:"namespace" placeholder:"NAME" help:"The --namespace of external-dns. Records for objects in other namespaces are then not deleted, unless external-dns has requested them: another external-dns with the same owner ID may own them."`
}

// Validate reports each invalid setting as a *setting.Error.
func (c Config) Validate() error {
	var errs setting.Errors
	if !slices.Contains([]string{"txt", "noop", "dynamodb", "aws-sd", "crd"}, c.Registry) {
		errs.Add("registry", c.Registry, "must be txt, noop, dynamodb, aws-sd or crd, as in external-dns")
	}
	needsOwnerID := c.Registry == "txt" || c.Registry == "crd"
	if needsOwnerID && c.TXTOwnerID == "" {
		errs.Add("txtOwnerID", "", "must be the --txt-owner-id of external-dns, which is \"default\" if it is not set")
	}
	if c.TXTPrefix != "" && c.TXTSuffix != "" {
		errs.Add("txtSuffix", c.TXTSuffix, "external-dns takes txtPrefix or txtSuffix, not both")
	}
	if c.TXTEncryptAESKey != "" && parseKey(c.TXTEncryptAESKey) == "" {
		errs.Add("txtEncryptAESKey", "", fmt.Sprintf("has %d bytes; must be 32 bytes, or their Base64 form, as in external-dns",
			len(c.TXTEncryptAESKey)))
	}
	if c.Namespace != "" && len(validation.IsDNS1123Label(c.Namespace)) > 0 {
		errs.Add("namespace", c.Namespace, "must be the name of a namespace: lower-case letters, digits and hyphens")
	}
	return errors.Join(errs...)
}

// Registry reports which records one external-dns owns.
type Registry struct {
	kind, owner    string
	namespace      string // "" for all namespaces
	key            string // for encrypted ownership records; "" if there is none
	format         ownername.Format
	underscore     bool // the names of the ownership records are not valid host names
	maxAddedLength int  // by how many bytes the name of an ownership record can be longer than the record's name
}

// New returns the Registry of an external-dns with these flags.
func New(c Config) Registry {
	format := ownername.NewFormat(ownername.Affix{Prefix: c.TXTPrefix, Suffix: c.TXTSuffix, Wildcard: c.TXTWildcardReplacement})
	const longestType = "-naptr"
	return Registry{
		kind:           c.Registry,
		owner:          c.TXTOwnerID,
		namespace:      c.Namespace,
		format:         format,
		key:            parseKey(c.TXTEncryptAESKey),
		underscore:     strings.Contains(format.Name("", ownername.AnyType), "_"),
		maxAddedLength: len(c.TXTPrefix+c.TXTSuffix) + len(longestType) + len(c.TXTWildcardReplacement),
	}
}

// Owner returns the owner ID of the external-dns.
func (r Registry) Owner() string { return r.owner }

// UsesTXTRecords reports whether the external-dns stores owners in TXT records (--registry=txt).
func (r Registry) UsesTXTRecords() bool { return r.kind == "txt" }

// OwnsAllRecords reports whether the external-dns treats every record as its own (--registry=noop).
func (r Registry) OwnsAllRecords() bool { return r.kind == "noop" }

// IgnoresZones reports whether the external-dns does not read the zones (--registry=crd). It stores its records in Kubernetes objects
// instead.
func (r Registry) IgnoresZones() bool { return r.kind == "crd" }

// Forgets reports whether the external-dns deletes the owners of all records that it does not receive (--registry=dynamodb). It would never
// change or delete those records again.
func (r Registry) Forgets() bool { return r.kind == "dynamodb" }

// Elsewhere reports whether an object, such as "ingress/shop/front", is in a namespace that the external-dns does not watch.
func (r Registry) Elsewhere(object string) bool {
	namespace := Namespace(object)
	return r.namespace != "" && namespace != "" && namespace != r.namespace
}

// Namespace returns the namespace of an object in the form kind/namespace/name, or "" for the form kind/name.
func Namespace(object string) string {
	_, name, _ := strings.Cut(object, "/")
	namespace, _, namespaced := strings.Cut(name, "/")
	if !namespaced {
		return ""
	}
	return namespace
}

// IsOtherOwner reports whether an owner ID that external-dns has sent differs from the configured one.
func (r Registry) IsOtherOwner(owner string) bool { return r.kind == "txt" && owner != r.owner }

// DoubtfulID describes the problem with an owner ID of external-dns and how to fix it. It returns "" if the ID has no problem.
func DoubtfulID(owner string) string {
	if strings.Contains(owner, ",") {
		return fmt.Sprintf("external-dns has the owner ID %s. It reads an owner ID only up to the first comma, so it will never update or "+
			"delete the names that it publishes: set --txt-owner-id to a value without a comma", owner)
	}
	if plain := strings.Trim(owner, `"'`); plain != owner {
		return fmt.Sprintf("external-dns has the owner ID %[1]s, and the quotes are a part of it. If that is a mistake in the args of a "+
			"Deployment, write --txt-owner-id=%[2]s without quotes, and add '--migrate-from-txt-owner=%[1]s' with them until all names have "+
			"the new owner", owner, plain)
	}
	return ""
}

// Of returns the owner in the value of an ownership record, or "" for other and encrypted values. It does not create a map of labels,
// because a zone can have 100,000 ownership records.
func Of(text string) string {
	const key = "external-dns/owner="
	labels, ok := strings.CutPrefix(Inner(text), "heritage=external-dns,")
	if !ok {
		return ""
	}
	owner, isFirst := strings.CutPrefix(labels, key) // much faster than a search
	if !isFirst {
		_, owner, _ = strings.Cut(labels, key)
	}
	owner, _, _ = strings.Cut(owner, ",")
	return owner
}
