package apicalltest

import (
	"encoding/json"
	"net/http"
)

// WriteJSON writes a response in JSON.
func WriteJSON(w http.ResponseWriter, status int, v any) {
	w.Header().Set("Content-Type", "application/json; charset=utf-8")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(v)
}

// JSON returns a value in JSON. It panics if the value cannot be encoded, which is a bug in the fake.
func JSON(v any) json.RawMessage {
	b, err := json.Marshal(v)
	if err != nil {
		panic(err)
	}
	return b
}
