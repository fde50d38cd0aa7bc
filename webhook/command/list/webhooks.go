package list

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/url"
	"strings"
	"sync"

	"github.com/spokedns/spokedns/webhook/command/internal/pages"
	"github.com/spokedns/spokedns/webhook/command/internal/pod"
	"github.com/spokedns/spokedns/webhook/page"
	"github.com/spokedns/spokedns/webhook/status"
)

// webhooks gets rows from the running webhooks.
type webhooks struct {
	connection pod.Connection
	version    string
	found      []pod.Webhook // nil after an error, because a pod may have been replaced
}

// find looks for the webhooks, and returns the namespace of the context.
func (w *webhooks) find(ctx context.Context) (namespace string, err error) {
	w.found, namespace, err = w.connection.Webhooks(ctx, w.version)
	return namespace, err
}

// rows is a source.
func (w *webhooks) rows(ctx context.Context, wanted selection) (all listing, _ error) {
	if w.found == nil {
		if _, err := w.find(ctx); err != nil {
			return all, err
		}
	}
	areSeveral := len(w.found) > 1
	if areSeveral { // one webhook may publish a name that looks misspelled to another one
		wanted.onlyProblems = false
	}
	responses, errs := make([]page.Rows, len(w.found)), make([]error, len(w.found))
	var requests sync.WaitGroup
	for i, webhook := range w.found {
		requests.Go(func() { responses[i], errs[i] = ask(ctx, webhook, wanted) })
	}
	requests.Wait()

	for i, webhook := range w.found {
		all.add(webhook.Name, responses[i].Views, responses[i].Rows)
		if errs[i] != nil && areSeveral {
			errs[i] = fmt.Errorf("webhook %s: %w", webhook.Name, errs[i])
		}
	}
	if areSeveral {
		all.omitBystanders()
	}
	all.sort()
	err := errors.Join(errs...)
	if err != nil {
		w.found = nil
	}
	return all, err
}

func ask(ctx context.Context, webhook pod.Webhook, wanted selection) (rows page.Rows, _ error) {
	body, err := webhook.Ask(ctx, pod.Query{Args: wanted.arguments(), Run: func(client *pages.Client) ([]byte, error) {
		var body bytes.Buffer
		err := client.Copy(ctx, &body, wanted.query(), "rows")
		return body.Bytes(), err
	}})
	if err != nil {
		return rows, flagError{err}
	}
	if err := json.Unmarshal(body, &rows); err != nil {
		return page.Rows{}, fmt.Errorf("the response is incomplete, or not from a webhook: %w", err)
	}
	if rows.Standby != "" { // it would show all names as pending
		return page.Rows{}, errors.New("no leader responds, and only it knows the states (" + rows.Standby + "). `spokedns doctor` has the cause")
	}
	return rows, nil
}

// flagError is an error of package pod, whose advice names the flag with which all other commands select the webhook.
type flagError struct{ error }

func (e flagError) Error() string {
	return strings.ReplaceAll(e.error.Error(), "--namespace ", "--webhook-namespace ")
}
func (e flagError) Unwrap() error { return e.error }

// relay copies the response of the webhook, without keeping it: in its pod, this process shares the webhook's memory limit.
func (w *webhooks) relay(ctx context.Context, wanted selection, to io.Writer) error {
	_, err := w.found[0].Ask(ctx, pod.Query{Args: wanted.arguments(), Run: func(client *pages.Client) ([]byte, error) {
		return nil, client.Copy(ctx, to, wanted.query(), "rows")
	}})
	return err
}

// arguments returns those with which spokedns relays the selected rows in a pod.
func (s selection) arguments() []string {
	args := []string{"list", "--relay", "--namespace=" + s.namespace, fmt.Sprint("--problems=", s.onlyProblems)}
	if part := strings.TrimLeft(s.part, "-"); part != "" { // it must not look like a flag
		args = append(args, part)
	}
	return args
}

func (s selection) query() url.Values {
	query := url.Values{"namespace": {s.namespace}, "q": {s.part}}
	if s.onlyProblems {
		query.Set("state", string(status.WithProblem))
		query.Set("orOutside", "true")
	}
	return query
}
