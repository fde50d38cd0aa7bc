package problem

// The values of Definition.Names.
const (
	pending        = "NamePending"
	failed         = "NameFailed"
	held           = "NameHeld"
	refused        = "NameRefused"
	leftAlone      = "NameLeftAlone"
	doubtful       = "NameDoubtful"
	contested      = "NameContested"
	stillPublished = "NameStillPublished"
)

// RequestAlert also fires for each problem of another kind that has an Operation.
const RequestAlert = "SpokednsErrors"

// table has all kinds, the most urgent first. The Events, the web page and doctor read it. `make generate` derives from it which kinds
// each alert selects, and the list in the manual.
//
//nolint:gochecknoglobals // it is constant, and is read for each row of a page
var table = []Definition{{
	Kind: AccessDenied, Severity: Stopping, Patience: Briefly, Check: "zone", Alert: "SpokednsDenied",
	Meaning: "A DNS service rejects the credentials", Names: []string{pending, failed},
}, {
	Kind: ZoneUnreadable, Severity: Stopping, Patience: Briefly, Check: "zone", Alert: "SpokednsViewStopped",
	Meaning: "The server of a zone does not respond, or does not have the zone", Names: []string{pending, failed},
}, {
	Kind: ChangesFail, Severity: Stopping, Patience: Briefly, Check: "zone", Alert: "SpokednsViewStopped",
	Meaning: "A zone can be read, and accepts no change", Names: []string{pending, failed},
}, {
	Kind: ObjectsUnreadable, Severity: Stopping, Patience: Briefly, Check: "objects", Alert: "SpokednsViewStopped",
	Meaning: "The API server does not respond, or a permission or a CRD is missing", Names: []string{pending, held},
}, {
	Kind: SynchronizationFails, Severity: Stopping, Patience: Briefly, Check: "sync", Alert: "SpokednsViewStopped",
	Meaning: "The webhook cannot answer external-dns for another reason", Names: []string{pending},
}, {
	Kind: ExternalDNSSilent, Severity: Stopping, Patience: Briefly, Check: "sync", Alert: "SpokednsNotSynced",
	Meaning: "external-dns pauses for 75 seconds and twice its interval, or five minutes if that is unknown", Names: []string{pending},
}, {
	Kind: DeletionsRefused, Severity: Failure, Patience: AtOnce, Check: "names", Alert: "SpokednsDeletionsRefused",
	Meaning: "The deletion limit blocks deletions", Names: []string{failed, stillPublished},
}, {
	Kind: SiteAddressUnknown, Severity: Failure, Patience: Briefly, Check: "target", Alert: "SpokednsSiteAddressUnknown",
	Meaning: "A site's address is stale or unknown", Names: []string{held},
}, {
	Kind: TargetAddressUnknown, Severity: Failure, Patience: AtOnce, Check: "target", Alert: "SpokednsTargetAddressUnknown",
	Meaning: "The Service or Gateway of a target has no address, or its host name cannot be looked up", Names: []string{held, doubtful},
}, {
	Kind: RequestsFail, Severity: Warning, Patience: Briefly, Check: "names", Alert: RequestAlert,
	Meaning: "A DNS service refuses some changes of a zone", Names: []string{failed}, IsSummary: true,
}, {
	Kind: ChangesRefused, Severity: Warning, Patience: Briefly, Check: "names", Alert: RequestAlert,
	Meaning: "The webhook has not sent some changes of external-dns", Names: []string{failed, stillPublished}, IsSummary: true,
}, {
	Kind: Throttled, Severity: Warning, Patience: Briefly, Check: "zone", Alert: "SpokednsThrottled",
	Meaning: "A DNS service limits the requests",
}, {
	Kind: Degraded, Severity: Warning, Patience: Briefly, Check: "zone", Alert: "SpokednsDegraded",
	Meaning: "One of several primary servers is down or outdated",
}, {
	Kind: ChangesRepeat, Severity: Warning, Patience: Briefly, Check: "records", Alert: "SpokednsChangesRepeat",
	Meaning: "Another program or the server undoes a change repeatedly",
}, {
	Kind: ConfigurationRefused, Severity: Failure, Patience: AtOnce, Check: "config", Alert: "SpokednsConfigurationRefused",
	Meaning: "The new configuration is invalid, and the former one stays active",
}, {
	Kind: DomainFilterOutdated, Severity: Warning, Patience: AtOnce, Check: "sync",
	Meaning:    "Zones were added, and external-dns needs a restart to see them",
	WhyNoAlert: "It follows an edit, and the chart restarts external-dns itself",
}, {
	Kind: NoZone, Severity: Warning, Patience: Briefly, Check: "zones", WhyNoAlert: "No name has worked before",
	Meaning: "No view has found a zone",
}, {
	Kind: CertificateExpires, Severity: Warning, Patience: Briefly, Check: "access", Alert: "SpokednsCertificateExpires",
	Meaning: "A certificate expires within 14 days",
}, {
	Kind: SiteAddressFallback, Severity: Warning, Patience: Briefly, Check: "target", Alert: "SpokednsSiteAddressFallback",
	Meaning: "A site's address does not come from its ipcontroller",
}, {
	Kind: SiteWarning, Severity: Warning, Patience: Briefly, Check: "target", WhyNoAlert: "The chart of ipcontroller has alerts for both",
	Meaning: "An update URL of a site's ipcontroller fails, or the site is behind carrier-grade NAT",
}, {
	Kind: FailoverFailed, Severity: Warning, Patience: AtOnce, Check: "target", Alert: "SpokednsFailoverFails",
	Meaning: "A target's new address could not be written at once",
}, {
	Kind: FailoverPutOff, Severity: Warning, Patience: AtOnce, Check: "target", Alert: "SpokednsFailoverFails",
	Meaning: "A target's address changes so often that the new one waits for up to a minute",
}, {
	Kind: FailoverIncomplete, Severity: Warning, Patience: Briefly, Check: "target", Alert: "SpokednsFailoverIncomplete",
	Meaning: "A target's new address has not reached all names",
}, {
	Kind: NameOmitted, Severity: Warning, Patience: AtOnce, Check: "new names", WhyNoAlert: "New names only take longer",
	Meaning: "external-dns omits a name that the webhook has created ahead of it",
}, {
	Kind: HealthCheckFails, Severity: Warning, Patience: Briefly, Check: "target",
	Meaning: "An address fails its health check", Names: []string{doubtful}, WhyNoAlert: "`NamesFailing` has one, if a name uses the address",
}, {
	Kind: MemberFails, Severity: Warning, Patience: Briefly, Check: "target", Names: []string{doubtful},
	Meaning: "A member of a target is down, or has not returned yet", WhyNoAlert: "`NamesFailing` has one, if a name uses the target",
}, {
	Kind: EndpointsUnknown, Severity: Warning, Patience: Briefly, Check: "objects", WhyNoAlert: "The names keep their answers",
	Meaning: "The EndpointSlices cannot be read",
}, {
	Kind: ClusterLost, Severity: Warning, Patience: Briefly, Check: "owners", Alert: "SpokednsClusterLost",
	Meaning: "Another cluster writes no heartbeat, so shared names have lost its addresses",
}, {
	Kind: HeartbeatFailed, Severity: Warning, Patience: AtOnce, Check: "owners",
	Meaning: "This cluster cannot write its heartbeat", WhyNoAlert: "The other clusters report this one as lost or silent",
}, {
	Kind: OwnerIDInUse, Severity: Warning, Patience: AtOnce, Check: "owners",
	Meaning:    "Another cluster has written a heartbeat with this owner ID",
	WhyNoAlert: "It is normal for an hour after a cluster is rebuilt",
}, {
	Kind: OwnerIDDoubtful, Severity: Warning, Patience: Briefly, Check: "owners", WhyNoAlert: "It is only a guess",
	Meaning: "The owner ID looks like a mistake",
}, {
	Kind: PrefixDiffers, Severity: Failure, Patience: Briefly, Check: "owners",
	Meaning: "external-dns does not find its ownership records, because they have another prefix", Names: []string{leftAlone},
	WhyNoAlert: "`NamesLeftAlone` has one, if a name should change",
}, {
	Kind: NamesContested, Severity: Warning, Patience: Briefly, Check: "owners",
	Meaning: "Another cluster has the same names in another view", Names: []string{contested}, IsSummary: true,
	WhyNoAlert: "The names are published, and their objects get Events",
}, {
	Kind: NamesStillPublished, Severity: Warning, Patience: Briefly, Check: "names",
	Meaning: "Names that a rule excludes still have records", Names: []string{stillPublished}, IsSummary: true,
	WhyNoAlert: "`DeletionsRefused` has one, unless external-dns's policy keeps them",
}, {
	Kind: OwnerSilent, Severity: Warning, Patience: Briefly, Check: "owners", Alert: "SpokednsOwnerSilent",
	Meaning: "Another cluster still has names, and has written no heartbeat for a day",
}, {
	Kind: EditSelectsNothing, Severity: Failure, Patience: AtOnce, Check: "rules", WhyNoAlert: "`NamesHeld` has one",
	Meaning: "An edited rule or filter selects no object, or has no address to publish", Names: []string{held},
}, {
	Kind: NamesLeftAlone, Severity: Warning, Patience: Briefly, Check: "owners", Alert: "SpokednsNamesLeftAlone",
	Meaning: "Requested names have records that external-dns does not own", Names: []string{leftAlone}, IsSummary: true,
}, {
	Kind: NamesRefused, Severity: Warning, Patience: NoEvents, Check: "names", Alert: "SpokednsNamesRefused",
	Meaning: "Objects request names that their namespaces may not use", Names: []string{refused}, IsSummary: true,
}, {
	Kind: NamesHeld, Severity: Warning, Patience: NoEvents, Check: "names", Alert: "SpokednsNamesWait",
	Meaning: "Names are paused, or information about them is missing", Names: []string{held}, IsSummary: true,
}, {
	Kind: NamesFailing, Severity: Warning, Patience: NoEvents, Check: "names", Alert: "SpokednsNamesFailing",
	Meaning: "Names have a failing address, or no ready endpoints", Names: []string{doubtful}, IsSummary: true,
}, {
	Kind: RecordsRefused, Severity: Warning, Patience: NoEvents, Check: "names", Alert: "SpokednsEndpointsRefused",
	Meaning: "Requested records are invalid or not allowed", Names: []string{refused}, IsSummary: true,
}, {
	Kind: ZoneWaits, Severity: Warning, Patience: NoEvents, Check: "zone", Alert: "SpokednsZonesWait",
	Meaning: "Nothing is published in a zone yet, or any more", Names: []string{pending},
}}
