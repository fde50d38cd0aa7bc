package convert

import "cmp"

// Up to v0.21, a flag of external-dns selects Pi-hole's API, and its default is 5. Later releases only support 6, and reject the flag.
const (
	piholeVersionFlag   = "pihole-api-version"
	firstWithoutPihole5 = 22
)

// usesPihole5 reports whether the instance needs an API that later releases lack.
func (in *instance) usesPihole5() bool {
	api := cmp.Or(in.peek(piholeVersionFlag)...)
	return in.provider == "pihole" && (api == "5" || api == "" && in.Before(firstWithoutPihole5))
}

// convertPiholeVersion adds the flag to an entry of the chart's providers, if the new external-dns has it.
func (in *instance) convertPiholeVersion(entry tree) {
	hasFlag := in.installsBefore(firstWithoutPihole5)
	if in.usesPihole5() && !hasFlag {
		in.problem("It uses the API of Pi-hole 5, which external-dns %s lacks. Upgrade to Pi-hole 6, or %s.", in.release, ownRelease)
	}
	if api := in.take(piholeVersionFlag); api != "" && hasFlag {
		entry.add("args", "--"+piholeVersionFlag+"="+api)
		in.note("Remove --%s from the values when you upgrade external-dns to v0.%d or later.", piholeVersionFlag, firstWithoutPihole5)
	}
}
