package clouddnstest

import (
	"fmt"
	"net/http"

	"github.com/spokedns/spokedns/webhook/backend/apicall/apicalltest"
)

// refusal is an error response, as googleapi.CheckResponse reads it (https://cloud.google.com/apis/design/errors, the HTTP mapping of
// version 1).
type refusal struct {
	status int
	items  []item
}

type item struct {
	Domain  string `json:"domain"`
	Reason  string `json:"reason"`
	Message string `json:"message"`
}

func refuse(status int, reason, format string, args ...any) *refusal {
	return &refusal{status: status, items: []item{{Domain: "global", Reason: reason, Message: fmt.Sprintf(format, args...)}}}
}

// and adds the items of another refusal; the first refusal's status is kept. r can be nil.
func (r *refusal) and(other *refusal) *refusal {
	if r == nil {
		return other
	}
	r.items = append(r.items, other.items...)
	return r
}

func (r *refusal) write(w http.ResponseWriter) {
	type body struct {
		Code    int    `json:"code"`
		Message string `json:"message"`
		Errors  []item `json:"errors"`
	}
	apicalltest.WriteJSON(w, r.status, map[string]any{"error": body{Code: r.status, Message: r.items[0].Message, Errors: r.items}})
}
