# The house rules a linter can see. Every exception says why.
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
        # Imports run downwards: config, extdns, view, policy, claim, backend, setting. Only internal/backendkind names backends.
        junk:
          list-mode: lax
          deny:
            - {pkg: github.com/pkg/errors, desc: "errors and fmt do"}
            - {pkg: github.com/sirupsen/logrus, desc: "log/slog"}
            - {pkg: github.com/stretchr/testify, desc: "plain tests and go-cmp"}
            - {pkg: golang.org/x/exp, desc: "the standard library has it"}
            - {pkg: math/rand$, desc: "math/rand/v2"}
        yaml:
          files: ["**/*.go", "!**/program/yamltext/*.go", "!$test"]
          deny: [{pkg: github.com/goccy/go-yaml/parser, desc: "program/yamltext reads it within bounds"}]
        setting:
          files: ["**/webhook/setting/**", "!$test"]
          list-mode: lax
          allow: [github.com/spokedns/spokedns/program/secret]
          deny: [{pkg: github.com/spokedns/spokedns, desc: "setting is the lowest room"}]
        backend:
          files: ["**/webhook/backend/*.go", "!$test"]
          list-mode: strict
          allow: [$gostd]
        backends:
          files: ["**/webhook/backend/*/*.go"]
          deny:
            - {pkg: github.com/spokedns/spokedns/webhook/claim, desc: "a backend knows RRsets only"}
            - {pkg: github.com/spokedns/spokedns/webhook/policy, desc: "a backend knows RRsets only"}
            - {pkg: github.com/spokedns/spokedns/webhook/view, desc: "a backend knows RRsets only"}
            - {pkg: github.com/spokedns/spokedns/webhook/extdns, desc: "a backend knows RRsets only"}
            - {pkg: github.com/spokedns/spokedns/webhook/config, desc: "a backend knows its own Config only"}
            - {pkg: sigs.k8s.io/external-dns, desc: "the wire stays above the view"}
        siblings:
          files: ["**/webhook/backend/*/**/*.go", "**/webhook/backend/*/*.go", "!$test"]
          list-mode: lax
          allow:
            - github.com/spokedns/spokedns/webhook/backend/apicall
            - github.com/spokedns/spokedns/webhook/backend/listing
            - github.com/spokedns/spokedns/webhook/backend/rfc2136/internal
          deny: [{pkg: github.com/spokedns/spokedns/webhook/backend/, desc: "never sideways between backends"}]
        clienttls:
          files: ["**/webhook/clienttls/*.go", "!$test"]
          list-mode: strict
          allow: [$gostd, github.com/spokedns/spokedns/webhook/setting, github.com/spokedns/spokedns/program/textfile]
        program:
          files: ["**/program/*.go", "!$test"]
          list-mode: lax
          allow: [github.com/spokedns/spokedns/program/grant, github.com/spokedns/spokedns/program/secret]
          deny: [{pkg: github.com/spokedns/spokedns, desc: "what all programs stand on stands on none"}]
        detect:
          files: ["**/ipcontroller/detect/**/*.go", "**/ipcontroller/detect/*.go", "!$test"]
          deny:
            - {pkg: github.com/spokedns/spokedns/webhook, desc: "programs share contracts only"}
            - {pkg: k8s.io, desc: "who knows the cluster hands addresses in"}
        wanip:
          files: ["**/ipcontroller/wanip/*.go", "!$test"]
          list-mode: lax
          allow: [github.com/spokedns/spokedns/listwatch]
          deny:
            - {pkg: github.com/spokedns/spokedns, desc: "the contract depends on nobody"}
        listwatch:
          files: ["**/listwatch/*.go", "!$test"]
          deny: [{pkg: github.com/spokedns/spokedns, desc: "what both programs read the API server with knows neither"}]
        programs:
          files: ["**/webhook/**/*.go", "!$test"]
          list-mode: lax
          # Of detect only what a reader falls back to, wired by main.
          allow: [github.com/spokedns/spokedns/ipcontroller/wanip, github.com/spokedns/spokedns/ipcontroller/detect]
          deny:
            - {pkg: github.com/spokedns/spokedns/ipcontroller, desc: "programs share contracts only"}
            - {pkg: github.com/spokedns/spokedns/zonecontroller, desc: "of a DNSZone little is needed: zonesource/follow reads it"}
        ownership:
          files: ["**/webhook/ownership/*.go", "!$test"]
          list-mode: lax
          allow: [github.com/spokedns/spokedns/webhook/setting]
          deny: [{pkg: github.com/spokedns/spokedns, desc: "names and texts only"}]
        page:
          files: ["**/ipcontroller/page/*.go", "!$test"]
          list-mode: lax
          allow: [github.com/spokedns/spokedns/program/look]
          deny:
            - {pkg: github.com/spokedns/spokedns, desc: "the page draws what it is given"}
            - {pkg: k8s.io, desc: "the page draws what it is given"}
        corednsconfig:
          files: ["**/corednsconfig/**/*.go", "!$test"]
          deny:
            - {pkg: github.com/spokedns/spokedns/webhook, desc: "programs share contracts only"}
            - {pkg: github.com/spokedns/spokedns/ipcontroller, desc: "programs share contracts only"}
            - {pkg: sigs.k8s.io/external-dns, desc: "what may edit kube-system carries nothing it does not need"}
        corefile:
          files: ["**/corednsconfig/corefile/*.go", "!$test"]
          deny:
            - {pkg: github.com/spokedns/spokedns, desc: "the lowest room"}
            - {pkg: k8s.io, desc: "a Corefile is bytes"}
            - {pkg: sigs.k8s.io, desc: "a Corefile is bytes"}
            - {pkg: net/http, desc: "corefile does no I/O"}
            - {pkg: os$, desc: "corefile does no I/O"}
            - {pkg: log/slog, desc: "corefile returns facts; others log them"}
        dialect:
          files: ["**/corednsconfig/dialect/*.go", "!$test"]
          list-mode: lax
          allow: [github.com/spokedns/spokedns/corednsconfig/corefile]
          deny: [{pkg: github.com/spokedns/spokedns/corednsconfig, desc: "imports run downwards"}]
        central:
          files: ["**/corednsconfig/central/*.go", "**/corednsconfig/etcdlint/*.go", "!$test"]
          list-mode: lax
          allow: [github.com/spokedns/spokedns/corednsconfig/etcdclient]
          deny: [{pkg: github.com/spokedns/spokedns/corednsconfig, desc: "the central DNS knows no cluster's"}]
        fleet:
          files: ["**/corednsconfig/fleet/*.go", "!$test"]
          list-mode: lax
          allow: [github.com/spokedns/spokedns/corednsconfig/api]
          deny: [{pkg: github.com/spokedns/spokedns/corednsconfig, desc: "imports run downwards"}]
        install:
          files: ["**/corednsconfig/install/*.go", "!$test"]
          list-mode: lax
          allow: [github.com/spokedns/spokedns/corednsconfig/api, github.com/spokedns/spokedns/internal/rbac, github.com/spokedns/spokedns/program/textfile]
          deny: [{pkg: github.com/spokedns/spokedns, desc: "a chart is handed in"}]
        helm:
          files: ["**/*.go", "!**/corednsconfig/install/*.go", "!**/e2e/dist/*.go", "!$test"]
          deny: [{pkg: helm.sh/helm, desc: "only install, and what pushes a release, use Helm"}]
        rollout:
          files: ["**/corednsconfig/rollout/*.go", "!$test"]
          list-mode: lax
          allow: [github.com/spokedns/spokedns/corednsconfig/corefile, github.com/spokedns/spokedns/corednsconfig/dialect]
          deny: [{pkg: github.com/spokedns/spokedns/corednsconfig, desc: "imports run downwards"}]
        zonecontroller:
          files: ["**/zonecontroller/**/*.go", "!$test"]
          list-mode: lax
          allow: [github.com/spokedns/spokedns/webhook/backend, github.com/spokedns/spokedns/webhook/setting, github.com/spokedns/spokedns/webhook/clienttls]
          deny:
            - {pkg: github.com/spokedns/spokedns/webhook, desc: "of the webhook only what speaks DNS"}
            - {pkg: github.com/spokedns/spokedns/ipcontroller, desc: "programs share contracts only"}
            - {pkg: github.com/spokedns/spokedns/corednsconfig, desc: "programs share contracts only"}
            - {pkg: sigs.k8s.io/external-dns, desc: "records of external-dns are known by their texts"}
        content:
          files: ["**/zonecontroller/content/*.go", "**/zonecontroller/zonefile/*.go", "!$test"]
          deny:
            - {pkg: k8s.io/client-go, desc: "objects in, RRsets out"}
            - {pkg: sigs.k8s.io/controller-runtime, desc: "objects in, RRsets out"}
            - {pkg: log/slog, desc: "facts are returned; others log them"}
        nameserver:
          files: ["**/zonecontroller/nameserver/**/*.go", "**/zonecontroller/keyfile/*.go", "!$test"]
          deny:
            - {pkg: k8s.io/client-go, desc: "who knows the cluster hands keys and addresses in"}
            - {pkg: sigs.k8s.io/controller-runtime, desc: "who knows the cluster hands keys and addresses in"}
        claim:
          files: ["**/webhook/claim/*.go", "**/webhook/claim/**/*.go"]
          deny:
            - {pkg: github.com/spokedns/spokedns/webhook/policy, desc: "imports run downwards"}
            - {pkg: github.com/spokedns/spokedns/webhook/view, desc: "imports run downwards"}
            - {pkg: github.com/spokedns/spokedns/webhook/extdns, desc: "imports run downwards"}
            - {pkg: github.com/spokedns/spokedns/webhook/config, desc: "imports run downwards"}
        zonesource:
          files: ["**/webhook/zonesource/*.go", "!$test"]
          deny:
            - {pkg: github.com/spokedns/spokedns/webhook/view, desc: "imports run downwards"}
            - {pkg: github.com/spokedns/spokedns/webhook/config, desc: "imports run downwards"}
            - {pkg: github.com/spokedns/spokedns/listwatch, desc: "objects come as values; follow reads them"}
            - {pkg: k8s.io/client-go, desc: "objects come as values; follow reads them"}
            - {pkg: log/slog, desc: "facts are returned; others log them"}
        zonefollow:
          files: ["**/webhook/zonesource/follow/*.go", "!$test"]
          list-mode: lax
          allow: [github.com/spokedns/spokedns/webhook/zonesource]
          deny: [{pkg: github.com/spokedns/spokedns/webhook, desc: "knows the zones' room only"}]
        policy:
          files: ["**/webhook/policy/*.go", "!$test"]
          deny:
            - {pkg: github.com/spokedns/spokedns/webhook/claim/watch, desc: "policy is pure: facts come as values"}
            - {pkg: github.com/spokedns/spokedns/webhook/view, desc: "imports run downwards"}
            - {pkg: github.com/spokedns/spokedns/webhook/extdns, desc: "imports run downwards"}
            - {pkg: github.com/spokedns/spokedns/webhook/config, desc: "imports run downwards"}
            - {pkg: k8s.io/client-go, desc: "policy does no I/O"}
            - {pkg: net/http, desc: "policy does no I/O"}
            - {pkg: os$, desc: "policy does no I/O"}
            - {pkg: log/slog, desc: "policy returns facts; others log them"}
        view:
          files: ["**/webhook/view/*.go", "!$test"]
          list-mode: lax
          allow: [github.com/spokedns/spokedns/webhook/backend/apicall]
          deny:
            - {pkg: github.com/spokedns/spokedns/webhook/config, desc: "imports run downwards"}
            - {pkg: github.com/spokedns/spokedns/webhook/claim/watch, desc: "the view sees claims, not where they come from"}
            - {pkg: github.com/spokedns/spokedns/webhook/zonesource/follow, desc: "the view sees zones, not where they come from"}
            - {pkg: github.com/spokedns/spokedns/webhook/backend/, desc: "only webhook/internal/backendkind names backends"}
        names:
          files: ["**/webhook/page/*.go", "!$test"]
          deny:
            - {pkg: github.com/spokedns/spokedns/webhook/config, desc: "imports run downwards"}
            - {pkg: github.com/spokedns/spokedns/webhook/backend/, desc: "only webhook/internal/backendkind names backends"}
            - {pkg: k8s.io/client-go, desc: "the page shows what its source knows"}
        extdns:
          files: ["**/webhook/extdns/*.go", "!$test"]
          list-mode: lax
          allow: [github.com/spokedns/spokedns/program/secret]
          deny: [{pkg: github.com/spokedns/spokedns, desc: "the protocol knows nothing of what serves it"}]
        config:
          files: ["**/webhook/config/*.go", "!$test"]
          deny: [{pkg: github.com/spokedns/spokedns/webhook/backend/, desc: "only webhook/internal/backendkind names backends"}]
        commands:
          files: ["**/webhook/internal/command/*/*.go", "!$test"]
          deny:
            - {pkg: github.com/spokedns/spokedns/webhook/backend/, desc: "only webhook/internal/backendkind names backends"}
            - {pkg: github.com/spokedns/spokedns/webhook/internal/command/, desc: "never sideways between commands"}
    errcheck:
      exclude-functions: [fmt.Fprint, fmt.Fprintf, fmt.Fprintln, (io.Closer).Close]
    forbidigo:
      analyze-types: true
      forbid:
        - {pattern: '^yaml\.(Unmarshal|UnmarshalWithOptions|NewDecoder)$', pkg: '^github\.com/goccy/go-yaml$', msg: "program/yamltext reads it within bounds"}
        - {pattern: '^(\w+\.)+Skip(f|Now)?$', msg: "a missing part fails the test"}
        - {pattern: '^log\.(Print|Fatal|Panic).*$', msg: "log/slog, and errors returned to main"}
        - {pattern: '^os\.Exit$', msg: "only main exits"}
    gocritic:
      disabled-checks:
        - ifElseChain     # a chain of unlike conditions reads better than switch true
        - exitAfterDefer  # main's own business
        - appendAssign    # buffers are reused on purpose
        - mapKey          # tests try odd keys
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
      - {path: (_test\.go|program/yamltext/), linters: [forbidigo], text: program/yamltext}
      # Parts started once per test run, golden flags and lookup tables of test cases.
      - {path: (_test\.go|backendtest/), linters: [gochecknoglobals, noctx, unparam]}
      # The parts of the stack end with the stack, not with a context.
      - {path: (stack|bench|demo|landscape)/, linters: [noctx]}
      # Closing what is only read from, or is being thrown away, has no error worth handling.
      - {linters: [errcheck], text: '\.(Close|Shutdown)`? is not checked'}
      # Struct tags, markers and go:generate lines cannot be broken.
      - {linters: [lll], source: '^\s*\w+ .*`\w+:".*"`$'}
      - {linters: [lll], source: '^\s*//( ?\+kubebuilder:|go:generate )'}
formatters:
  enable: [gofmt, goimports]
  settings:
    goimports: {local-prefixes: [github.com/spokedns/spokedns]}
