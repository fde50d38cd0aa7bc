package webhook_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"sigs.k8s.io/yaml"

	"github.com/spokedns/spokedns/e2e/stack"
)

// planSteps returns the commands of docs/plan.md that plan a pull request and comment on it, by service.
func planSteps(t *testing.T) map[string][]string {
	t.Helper()
	page, err := os.ReadFile(filepath.Join(stack.Root(), "docs", "plan.md"))
	if err != nil {
		t.Fatal(err)
	}
	steps := map[string][]string{}
	for _, block := range strings.Split(string(page), "```yaml\n")[1:] {
		text, _, _ := strings.Cut(block, "```")
		var pipeline struct {
			Jobs struct { // of a GitHub workflow
				DNS struct{ Steps []struct{ Run string } }
			}
			DNS struct { // a job of GitLab
				Script []string
				After  []string `json:"after_script"`
			}
		}
		if err := yaml.Unmarshal([]byte(text), &pipeline); err != nil {
			t.Fatalf("%v in\n%s", err, text)
		}
		for _, step := range pipeline.Jobs.DNS.Steps {
			if strings.HasPrefix(step.Run, "bash ") {
				steps["GitHub"] = append(steps["GitHub"], step.Run)
			}
		}
		steps["GitLab"] = slices.Concat(steps["GitLab"], pipeline.DNS.Script, pipeline.DNS.After)
	}
	if len(steps["GitHub"]) != 2 || len(steps["GitLab"]) != 2 {
		t.Fatalf("the page has the steps %q, want two for each service", steps)
	}
	return steps
}

// pullRequest is a fake of the comments in the APIs of GitHub and GitLab.
type pullRequest struct {
	mu       sync.Mutex
	comments []prComment
}

type prComment struct{ author, body string }

const ciAuthor = "github-actions[bot]"

func (p *pullRequest) add(author, body string) {
	p.comments = append(p.comments, prComment{author, body})
}

func (p *pullRequest) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	p.mu.Lock()
	defer p.mu.Unlock()
	var sent struct{ Body string }
	_ = json.NewDecoder(r.Body).Decode(&sent) // GET has no body
	create := func(http.ResponseWriter, *http.Request) { p.add(ciAuthor, sent.Body) }
	replace := func(_ http.ResponseWriter, r *http.Request) {
		id, _ := strconv.Atoi(r.PathValue("id"))
		p.comments[id].body = sent.Body
	}

	// A service's routes exist only for requests with its token.
	routes := http.NewServeMux()
	if r.Header.Get("Authorization") == "Bearer secret" { // GitHub
		routes.HandleFunc("GET /repos/org/apps/issues/7/comments", p.list("user", "login"))
		routes.HandleFunc("POST /repos/org/apps/issues/7/comments", create)
		routes.HandleFunc("PATCH /repos/org/apps/issues/comments/{id}", replace)
	} else if r.Header.Get("Private-Token") == "secret" { // GitLab
		routes.HandleFunc("GET /user", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprintf(w, `{"username": %q}`, ciAuthor) })
		routes.HandleFunc("GET /projects/3/merge_requests/7/notes", p.list("author", "username"))
		routes.HandleFunc("POST /projects/3/merge_requests/7/notes", create)
		routes.HandleFunc("PUT /projects/3/merge_requests/7/notes/{id}", replace)
	}
	routes.ServeHTTP(w, r)
}

// list serves one page of the comments. A comment's ID is its index. The services use different JSON keys for the author's name.
func (p *pullRequest) list(authorKey, nameKey string) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		page, _ := strconv.Atoi(r.FormValue("page"))
		found := []any{}
		const pageSize = 100
		end := min(page*pageSize, len(p.comments))
		for id := (page - 1) * pageSize; id < end; id++ {
			comment := p.comments[id]
			found = append(found, map[string]any{"id": id, "body": comment.body, authorKey: map[string]any{nameKey: comment.author}})
		}
		_ = json.NewEncoder(w).Encode(found)
	}
}

// ciRepository returns the files of a repository with values for the chart, a kustomization and a chart.
func ciRepository() map[string]string {
	return map[string]string{
		"my-values.yaml": `webhook:
  image: {repository: registry.example.org/webhook}
  networkPolicy: {enabled: false}
  externalDNS: {sources: [ingress], txtOwnerId: one}
  config:
    views:
      - {name: public, zones: [example.org], addresses: [public, private],
         backend: {rfc2136: {servers: ["127.0.0.1:1"], tsig: {name: k, secretFile: /none}}}}
`,
		"apps/shop/shop.yaml": `apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: shop, annotations: {external-dns.kubernetes.io/webhook-view: public}}
spec: {rules: [{host: base.example.org}]}
`,
		"apps/shop/kustomization.yaml": `resources: [shop.yaml]
patches: [{target: {kind: Ingress}, patch: '[{"op": "replace", "path": "/spec/rules/0/host", "value": "shop.example.org"}]'}]
`,
		"apps/wiki/Chart.yaml":  "{apiVersion: v2, name: wiki, version: 1.0.0}\n",
		"apps/wiki/values.yaml": "host: wiki.example.org\n",
		"apps/wiki/templates/ingress.yaml": `apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: wiki, labels: {a: b}}
spec:
  rules:
    - host: {{ .Values.host }}
`,
	}
}

// writeCIRepository writes all files of ciRepository to dir, and replaces the first occurrence of old in each.
func writeCIRepository(t *testing.T, dir, old, changed string) {
	t.Helper()
	for name, text := range ciRepository() {
		path := filepath.Join(dir, name)
		text = strings.Replace(text, old, changed, 1)
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(text), 0o600)); err != nil {
			t.Fatal(err)
		}
	}
}

// splitComments returns the text of the last comment, and all comments before it.
func (p *pullRequest) splitComments() (last string, earlier []prComment) {
	p.mu.Lock()
	defer p.mu.Unlock()
	end := len(p.comments) - 1
	return p.comments[end].body, slices.Clone(p.comments[:end])
}

// TestPlanInCI runs the jobs of docs/plan.md for several changes in one checkout.
func TestPlanInCI(t *testing.T) {
	program := stack.WebhookProgram(t)
	helm, err := stack.Tool("helm")
	if err != nil {
		t.Fatal(err)
	}
	for service, steps := range planSteps(t) {
		planStep, commentStep := steps[0], steps[1]
		t.Run(service, func(t *testing.T) {
			dir := t.TempDir()
			pr := &pullRequest{}
			// These comments fill more than one page of the API. Each has either the job's author or its marker, and the job must change none.
			for range 60 {
				pr.add(ciAuthor, "of another workflow")
				pr.add("reviewer", "<!-- spokedns plan: dns --> quoted")
			}
			others := slices.Clone(pr.comments)
			api := httptest.NewServer(pr)
			defer api.Close()

			run := func(script string) (string, error) {
				cmd := exec.CommandContext(t.Context(), "bash", "-e", "-c", script)
				cmd.Dir = dir
				cmd.Env = append(os.Environ(), "PATH="+filepath.Dir(helm)+":"+os.Getenv("PATH"), "HOME="+dir, "no_proxy=*", "ROOT="+stack.Root(),
					"BASE=HEAD", "SPOKEDNS=.spokedns", "GH_TOKEN=secret", "GITHUB_API_URL="+api.URL, "GITHUB_REPOSITORY=org/apps", "PULL_REQUEST=7",
					"GITLAB_TOKEN=secret", "CI_API_V4_URL="+api.URL, "CI_PROJECT_ID=3", "CI_MERGE_REQUEST_IID=7")
				out, err := cmd.CombinedOutput()
				return string(out), err
			}

			// Commit the unchanged repository as the base, and put spokedns where the jobs expect it.
			const nothing = ""
			writeCIRepository(t, dir, nothing, nothing)
			checkout := `git init --quiet; git add .; git -c user.name=a -c user.email=a@example.org commit --quiet --message=old
				mkdir -p .spokedns/bin; cp -R "$ROOT/charts" "$ROOT/docs" .spokedns; cp "$ROOT/docs/examples/ci/dns-plan.sh" .
				ln -s ` + program + ` .spokedns/bin/spokedns`
			if out, err := run(checkout); err != nil {
				t.Fatalf("%v\n%s", err, out)
			}

			for _, c := range []struct {
				old, changed string // the pull request's edit
				comment      string // part of the comment that the job must write
				wantFailure  bool
			}{
				{old: "shop.example.org", changed: "new.example.org", comment: "1 to create, 1 to delete"},
				{old: "wiki.example.org", changed: "new.example.org", comment: "1 to create, 1 to delete"},
				{comment: "Nothing to do"},
				{old: "zones:", changed: "ttl: 77s, zones:", comment: "2 to change"},
				{old: "txtOwnerId:", changed: "labelFilter: a=b, txtOwnerId:", comment: "--label-filter excludes it"},
				{old: "txtOwnerId: one", changed: "txtOwnerId: two", comment: "spokedns takeover -n dns --from-owner=one", wantFailure: true},
				{
					old:         "zones:",
					changed:     "rules: [{action: rewrite, target: none}], zones:",
					comment:     "**Error:** release.yaml: ConfigMap dns/dns-webhook",
					wantFailure: true,
				},
				{old: "[shop.yaml]", changed: "[none.yaml]", comment: "could not be rendered", wantFailure: true},
				{old: "view: public", changed: "view: pubic", comment: "1 held", wantFailure: true},
			} {
				writeCIRepository(t, dir, c.old, c.changed)
				planOutput, planErr := run(planStep)
				if out, err := run(commentStep); err != nil {
					t.Fatalf("the comment: %v\n%s", err, out)
				}

				lastComment, earlierComments := pr.splitComments()
				planFailed := planErr != nil
				if planFailed != c.wantFailure || !strings.Contains(lastComment, c.comment) {
					t.Errorf("%s: got %v, want an error: %t, and %q in the comment:\n%s", c.changed, planErr, c.wantFailure, c.comment, planOutput)
				}
				if !slices.Equal(earlierComments, others) {
					t.Errorf("%s: the job has changed another comment, or added a second one", c.changed)
				}
			}
		})
	}
}
