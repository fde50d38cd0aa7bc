# The rules of CONTRIBUTING.md that a linter can check. Every exception has a reason.
version: "2"
linters:
  default: standard
  enable:
    - asciicheck
    - bidichk
    - bodyclose
    - copyloopvar
    - depguard
    - durationcheck
    - errorlint
    - forbidigo
    - gochecknoinits
    - gochecknoglobals
    - gocritic
    - intrange
    - lll
    - misspell
    - nilerr
    - noctx
    - nolintlint
    - predeclared
    - reassign
    - revive
    - rowserrcheck
    - testifylint
    - unconvert
    - unparam
    - usestdlibvars
    - wastedassign
  settings:
    depguard:
      rules:
        # The order of the layers is in webhook/layers_test.go.
        replaced:
          list-mode: lax
          deny:
            - {pkg: github.com/pkg/errors, desc: "use errors and fmt"}
            - {pkg: github.com/sirupsen/logrus, desc: "use log/slog"}
            - {pkg: github.com/stretchr/testify, desc: "use testing and go-cmp"}
            - {pkg: golang.org/x/exp, desc: "use the standard library"}
            - {pkg: math/rand$, desc: "use math/rand/v2"}
        yaml:
          files: ["**/*.go", "!**/internal/yamltext/*.go", "!$test"]
          deny: [{pkg: github.com/goccy/go-yaml/parser, desc: "use internal/yamltext, which limits the input"}]
        backend:
          files: ["**/webhook/backend/*.go", "!$test"]
          list-mode: strict
          allow: [$gostd, github.com/spokedns/spokedns/internal/ownername]
        backends:
          files: ["**/webhook/backend/*/*.go"]
          deny:
            - {pkg: sigs.k8s.io/external-dns, desc: "a backend must not depend on the types of external-dns"}
        kinds:
          files: ["**/webhook/**/*.go", "!**/webhook/server/backendkind/*.go", "!$test"]
          list-mode: lax
          allow: [github.com/spokedns/spokedns/webhook/backend/rfc2136/internal]
          deny:
            - {pkg: github.com/spokedns/spokedns/webhook/backend/azuredns, desc: &kinds "only server/backendkind may import backends"}
            - {pkg: github.com/spokedns/spokedns/webhook/backend/chain, desc: *kinds}
            - {pkg: github.com/spokedns/spokedns/webhook/backend/clouddns, desc: *kinds}
            - {pkg: github.com/spokedns/spokedns/webhook/backend/etcd, desc: *kinds}
            - {pkg: github.com/spokedns/spokedns/webhook/backend/gandi, desc: *kinds}
            - {pkg: github.com/spokedns/spokedns/webhook/backend/rfc2136, desc: *kinds}
            - {pkg: github.com/spokedns/spokedns/webhook/backend/route53, desc: *kinds}
            - {pkg: github.com/spokedns/spokedns/webhook/backend/zonefile, desc: *kinds}
        detect:
          files: ["**/ipcontroller/detect/**/*.go", "**/ipcontroller/detect/*.go", "!$test"]
          deny:
            - {pkg: github.com/spokedns/spokedns/webhook, desc: "programs share only contract packages"}
            - {pkg: k8s.io, desc: "the caller reads the cluster and passes the addresses"}
        wanip:
          files: ["**/ipcontroller/wanip/*.go", "!$test"]
          list-mode: lax
          allow: [github.com/spokedns/spokedns/internal/listwatch, github.com/spokedns/spokedns/internal/sleep]
          deny:
            - {pkg: github.com/spokedns/spokedns, desc: "a contract package must not depend on a program"}
        programs:
          files: ["**/webhook/**/*.go", "!$test"]
          list-mode: lax
          # The webhook uses detect only as a fallback for the address that it reads with wanip.
          allow: [github.com/spokedns/spokedns/ipcontroller/wanip, github.com/spokedns/spokedns/ipcontroller/detect]
          deny:
            - {pkg: github.com/spokedns/spokedns/ipcontroller, desc: "programs share only contract packages"}
            - {pkg: github.com/spokedns/spokedns/zonecontroller, desc: "use zonesource/follow to read DNSZones"}
        page:
          files: ["**/ipcontroller/page/*.go", "!$test"]
          list-mode: lax
          allow: [github.com/spokedns/spokedns/internal/look]
          deny:
            - {pkg: github.com/spokedns/spokedns, desc: "the page renders only the data that its caller passes"}
            - {pkg: k8s.io, desc: "the page renders only the data that its caller passes"}
        corednsconfig:
          files: ["**/corednsconfig/**/*.go", "!$test"]
          deny:
            - {pkg: github.com/spokedns/spokedns/webhook, desc: "programs share only contract packages"}
            - {pkg: github.com/spokedns/spokedns/ipcontroller, desc: "programs share only contract packages"}
            - {pkg: sigs.k8s.io/external-dns, desc: "a program that can edit kube-system must have few dependencies"}
        corefile:
          files: ["**/corednsconfig/corefile/*.go", "!$test"]
          deny:
            - {pkg: github.com/spokedns/spokedns, desc: "corefile is the lowest layer"}
            - {pkg: k8s.io, desc: "corefile works on text and must not depend on Kubernetes"}
            - {pkg: sigs.k8s.io, desc: "corefile works on text and must not depend on Kubernetes"}
            - {pkg: net/http, desc: "corefile does no I/O"}
            - {pkg: os$, desc: "corefile does no I/O"}
            - {pkg: log/slog, desc: "return the result, and let the caller log it"}
        dialect:
          files: ["**/corednsconfig/dialect/*.go", "!$test"]
          list-mode: lax
          allow: [github.com/spokedns/spokedns/corednsconfig/corefile]
          deny: [{pkg: github.com/spokedns/spokedns/corednsconfig, desc: "a package may import only lower layers"}]
        central:
          files: ["**/corednsconfig/central/*.go", "**/corednsconfig/etcdlint/*.go", "!$test"]
          list-mode: lax
          allow: [github.com/spokedns/spokedns/corednsconfig/etcdclient]
          deny: [{pkg: github.com/spokedns/spokedns/corednsconfig, desc: "the central DNS must not depend on a cluster's DNS"}]
        fleet:
          files: ["**/corednsconfig/fleet/*.go", "!$test"]
          list-mode: lax
          allow: [github.com/spokedns/spokedns/corednsconfig/api, github.com/spokedns/spokedns/corednsconfig/internal/rotation]
          deny: [{pkg: github.com/spokedns/spokedns/corednsconfig, desc: "a package may import only lower layers"}]
        install:
          files: ["**/corednsconfig/install/*.go", "!$test"]
          list-mode: lax
          allow:
            - github.com/spokedns/spokedns/corednsconfig/api
            - github.com/spokedns/spokedns/corednsconfig/internal/quickcheck
            - github.com/spokedns/spokedns/internal/rbac
            - github.com/spokedns/spokedns/internal/textfile
          deny: [{pkg: github.com/spokedns/spokedns, desc: "the caller passes the chart"}]
        helm:
          files: ["**/*.go", "!**/corednsconfig/install/*.go", "!**/release/dist/*.go", "!**/dryrun/release/render/*.go", "!$test"]
          deny: [{pkg: helm.sh/helm, desc: "only corednsconfig/install, release/dist and dryrun/release/render may use Helm"}]
        rollout:
          files: ["**/corednsconfig/rollout/*.go", "!$test"]
          list-mode: lax
          allow:
            - github.com/spokedns/spokedns/corednsconfig/corefile
            - github.com/spokedns/spokedns/corednsconfig/dialect
            - github.com/spokedns/spokedns/corednsconfig/internal/quickcheck
          deny: [{pkg: github.com/spokedns/spokedns/corednsconfig, desc: "a package may import only lower layers"}]
        zonecontroller:
          files: ["**/zonecontroller/**/*.go", "!$test"]
          list-mode: lax
          allow:
            - github.com/spokedns/spokedns/webhook/backend
          deny:
            - {pkg: github.com/spokedns/spokedns/webhook, desc: "zonecontroller may import only the webhook's DNS packages"}
            - {pkg: github.com/spokedns/spokedns/ipcontroller, desc: "programs share only contract packages"}
            - {pkg: github.com/spokedns/spokedns/corednsconfig, desc: "programs share only contract packages"}
            - {pkg: sigs.k8s.io/external-dns, desc: "recognize the records of external-dns by their ownership records"}
        content:
          files: ["**/zonecontroller/content/*.go", "**/zonecontroller/zonefile/*.go", "!$test"]
          deny:
            - {pkg: k8s.io/client-go, desc: "this package converts objects and must not call the API server"}
            - {pkg: sigs.k8s.io/controller-runtime, desc: "this package converts objects and must not call the API server"}
            - {pkg: log/slog, desc: "return the result, and let the caller log it"}
        nameserver:
          files: ["**/zonecontroller/nameserver/**/*.go", "**/zonecontroller/keyfile/*.go", "!$test"]
          deny:
            - {pkg: k8s.io/client-go, desc: "the caller reads the cluster and passes the keys and addresses"}
            - {pkg: sigs.k8s.io/controller-runtime, desc: "the caller reads the cluster and passes the keys and addresses"}
        zonesource:
          files: ["**/webhook/claim/zonesource/*.go", "!$test"]
          deny:
            - {pkg: github.com/spokedns/spokedns/internal/listwatch, desc: "zonesource/follow reads the objects and passes them"}
            - {pkg: k8s.io/client-go, desc: "zonesource/follow reads the objects and passes them"}
            - {pkg: log/slog, desc: "return the result, and let the caller log it"}
        zonefollow:
          files: ["**/webhook/claim/zonesource/follow/*.go", "!$test"]
          list-mode: lax
          allow: [github.com/spokedns/spokedns/webhook/claim/zonesource]
          deny: [{pkg: github.com/spokedns/spokedns/webhook, desc: "zonesource is the only webhook package that follow may import"}]
        policy:
          files: ["**/webhook/policy/*.go", "!$test"]
          deny:
            - {pkg: github.com/spokedns/spokedns/webhook/claim/watch, desc: "policy does no I/O; the caller passes the claims"}
            - {pkg: k8s.io/client-go, desc: "policy does no I/O"}
            - {pkg: net/http, desc: "policy does no I/O"}
            - {pkg: os$, desc: "policy does no I/O"}
            - {pkg: log/slog, desc: "return the result, and let the caller log it"}
        view:
          files: ["**/webhook/view/*.go", "!$test"]
          deny:
            - {pkg: github.com/spokedns/spokedns/webhook/claim/watch, desc: "view must not depend on how claims are read"}
            - {pkg: github.com/spokedns/spokedns/webhook/claim/zonesource/follow, desc: "view must not depend on how DNSZones are read"}
        names:
          files: ["**/webhook/page/*.go", "!$test"]
          deny:
            - {pkg: k8s.io/client-go, desc: "the page renders only the data of its source"}
        extdns:
          files: ["**/webhook/extdns/*.go", "!$test"]
          list-mode: lax
          allow: [github.com/spokedns/spokedns/internal/secret]
          deny: [{pkg: github.com/spokedns/spokedns, desc: "the protocol must not depend on a provider"}]
        commands:
          files: ["**/webhook/command/*/*.go", "!**/webhook/command/cli/*.go", "!$test"]
          list-mode: lax
          allow:
            - github.com/spokedns/spokedns/webhook/command/internal
          deny:
            - {pkg: github.com/spokedns/spokedns/webhook/command/, desc: "commands must not import each other"}
    errcheck:
      exclude-functions: [fmt.Fprint, fmt.Fprintf, fmt.Fprintln, (io.Closer).Close]
    forbidigo:
      analyze-types: true
      forbid:
        - pattern: '^yaml\.(Unmarshal|UnmarshalWithOptions|NewDecoder)$'
          pkg: '^github\.com/goccy/go-yaml$'
          msg: "use internal/yamltext, which limits the input"
        - {pattern: '^(\w+\.)+Skip(f|Now)?$', msg: "a test must fail if a program that it needs is missing"}
        - {pattern: '^log\.(Print|Fatal|Panic).*$', msg: "use log/slog, or return the error to main"}
        - {pattern: '^os\.Exit$', msg: "only main may exit"}
    gocritic:
      disabled-checks:
        - ifElseChain     # a chain of unrelated conditions reads better than switch true
        - exitAfterDefer  # only main exits, and it does so on purpose
        - appendAssign    # buffers are reused on purpose
        - mapKey          # tests use unusual keys on purpose
    lll: {line-length: 140, tab-width: 1}
    staticcheck:
      checks: [all, -ST1000, -ST1003, -ST1016, -ST1020, -ST1021, -ST1022, -QF1008]
    revive:
      rules:
        - {name: exported, arguments: [disableChecksOnConstants]}
        - {name: package-comments}
        - {name: error-strings}
        - {name: error-naming}
        - {name: receiver-naming}
        - {name: context-as-argument}
        - {name: blank-imports}
        - {name: indent-error-flow}
        - {name: superfluous-else}
        - {name: var-naming}
        - {name: time-naming}
  exclusions:
    rules:
      - {path: main\.go, linters: [forbidigo], text: os\.Exit}
      - {path: (_test\.go|internal/yamltext/), linters: [forbidigo], text: internal/yamltext}
      # Tests have globals for shared servers, for flags that update golden files, and for tables of cases.
      - {path: (_test\.go|backendtest/), linters: [gochecknoglobals, noctx, unparam]}
      # The stack stops its own processes, so they need no context.
      - {path: (stack|bench|demo|landscape)/, linters: [noctx]}
      # An error from closing a reader or a discarded resource needs no handling.
      - {linters: [errcheck], text: '\.(Close|Shutdown)`? is not checked'}
      # Struct tags, markers and go:generate lines cannot be broken.
      - {linters: [lll], source: '^\s*\w+ .*`\w+:".*"`$'}
      - {linters: [lll], source: '^\s*//( ?\+kubebuilder:|go:generate )'}
formatters:
  enable: [gofmt, goimports]
  settings:
    goimports: {local-prefixes: [github.com/spokedns/spokedns]}
