package pages

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/spokedns/spokedns/webhook/server/diagnosis"
)

const (
	reportTimeout = 15 * time.Second
	maxReportSize = 16 << 20
)

// Diagnosis returns the report of the webhook whose web pages have an address.
func Diagnosis(ctx context.Context, address string) (found diagnosis.Report, err error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, strings.TrimSuffix(address, "/")+diagnosis.Path, nil)
	if err != nil || request.URL.Host == "" {
		return found, errors.New("its address must be like http://127.0.0.1:8080")
	}
	withoutProxy := &http.Client{Timeout: reportTimeout, Transport: &http.Transport{DisableKeepAlives: true}}
	response, err := withoutProxy.Do(request)
	if failure, hasURL := errors.AsType[*url.Error](err); hasURL {
		err = failure.Err // omits the URL, because its path can be from the Lease, which not every user may read
	}
	if err != nil {
		return found, err
	}
	defer response.Body.Close()
	err = json.NewDecoder(io.LimitReader(response.Body, maxReportSize)).Decode(&found)
	if err != nil || len(found.Checks) == 0 {
		return found, fmt.Errorf("the response (%s) is not from a webhook", response.Status)
	}
	return found, nil
}
