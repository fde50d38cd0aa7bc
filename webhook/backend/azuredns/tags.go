package azuredns

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/webhook/backend"
)

// attrTags is the property for the annotation azure-tags: the metadata of a record set, as sorted pairs such as "team=shop,tier=front".
const attrTags = "azure/tags"

// withTags adds the metadata of a record set to its RRset, if the settings manage them.
func (c *client) withTags(r record) record {
	if !c.managesTags || r.Set == nil {
		return r
	}
	if tags := tagsOf(r.Raw.metadata); tags != "" {
		r.Set.Attrs = map[string]string{attrTags: tags}
	}
	return r
}

func tagsOf(metadata map[string]*string) string {
	var pairs []string
	for key, value := range metadata {
		if value != nil {
			pairs = append(pairs, key+"="+*value)
		}
	}
	slices.Sort(pairs)
	return strings.Join(pairs, ",")
}

// metadataOf returns the metadata for the tags of an RRset.
func metadataOf(r *backend.RRset) map[string]*string {
	if r.Attrs[attrTags] == "" {
		return nil
	}
	metadata := map[string]*string{}
	for pair := range strings.SplitSeq(r.Attrs[attrTags], ",") {
		key, value, _ := strings.Cut(pair, "=")
		metadata[key] = &value
	}
	return metadata
}

// checkTags returns an error if the tags of an RRset would be listed differently.
func checkTags(r backend.RRset) error {
	if tags, isSet := r.Attrs[attrTags]; isSet && tags != tagsOf(metadataOf(&r)) {
		return fmt.Errorf("property %s is %q: must be pairs such as team=shop,tier=front", attrTags, tags)
	}
	return nil
}
