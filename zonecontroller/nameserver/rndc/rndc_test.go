package rndc

import (
	"context"
	"encoding/binary"
	"errors"
	"net"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/spokedns/spokedns/zonecontroller/keyfile"
)

// channel is a fake control channel. answer returns the response to the n-th message, or nil if there is none.
type channel struct {
	signer *signer
	answer func(n int, request table) []byte
}

func (c *channel) dial(context.Context, string, string) (net.Conn, error) {
	clientConn, serverConn := net.Pipe()
	go func() {
		defer serverConn.Close()
		for n := 0; ; n++ {
			b, err := read(serverConn)
			if err != nil {
				return
			}
			request, err := c.signer.verify(b)
			if err != nil {
				return
			}
			answer := c.answer(n, request)
			if answer == nil {
				<-time.After(time.Hour) // the connection stays open without a response
				return
			}
			if _, err := serverConn.Write(answer); err != nil {
				return
			}
		}
	}()
	return clientConn, nil
}

// serverNonce is sent in response to the greeting, a message of the type "null" with which a client begins each connection.
const serverNonce = "77"

// reply returns a valid response, with the changes in edit. Its section _ctrl has the request's serial (_ser), the mark of a reply (_rpl),
// the connection's nonce, and the times at which the message was sent (_tim) and expires (_exp).
func reply(s *signer, request table, data table, edit map[string]string) []byte {
	ctrl := table{}
	for key, value := range map[string]string{
		"_ser": request.text("_ctrl", "_ser"), "_rpl": "1", "_nonce": serverNonce, "_tim": request.text("_ctrl", "_tim"),
		"_exp": request.text("_ctrl", "_exp"),
	} {
		if v, ok := edit[key]; ok {
			value = v
		}
		ctrl = append(ctrl, entry{key, value})
	}
	return s.message(table{{"_ctrl", ctrl}, {"_data", data}})
}

// clientSigner returns a signer with the key of client.
func clientSigner(t *testing.T) *signer {
	t.Helper()
	s, err := newSigner("hmac-sha256", secret)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func client(t *testing.T, dial func(context.Context, string, string) (net.Conn, error)) *Client {
	t.Helper()
	c, err := New(Config{Addr: "dns:953", Key: keyfile.Key{Name: "k", Algorithm: "hmac-sha256", Secret: secret}, Dial: dial})
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func TestDoAcceptsOnlyValidResponses(t *testing.T) {
	s := clientSigner(t)
	success := table{{"result", "0"}, {"text", "all is well"}}
	for _, tt := range []struct {
		name   string
		answer func(n int, request table) []byte
		text   string
		fails  string // expected error; empty: none
	}{
		{name: "done", answer: func(_ int, request table) []byte { return reply(s, request, success, nil) }, text: "all is well"},
		{name: "failed", fails: "rndc: showzone: not found: no matching zone", answer: func(_ int, request table) []byte {
			return reply(s, request, table{{"result", "23"}, {"err", "not found"}, {"text", "no matching\nzone"}}, nil)
		}},
		{name: "failed without a text", fails: "rndc: showzone: result 5", answer: func(_ int, request table) []byte {
			return reply(s, request, table{{"result", "5"}}, nil)
		}},
		{name: "no nonce", fails: "no nonce",
			answer: func(_ int, request table) []byte { return reply(s, request, success, map[string]string{"_nonce": ""}) }},
		{name: "a response to another message", fails: "something else",
			answer: func(_ int, request table) []byte { return reply(s, request, success, map[string]string{"_ser": "1"}) }},
		{name: "our own message", fails: "something else",
			answer: func(_ int, request table) []byte { return reply(s, request, success, map[string]string{"_rpl": ""}) }},
		{name: "an answer of another connection", fails: "another connection", answer: func(n int, request table) []byte {
			nonces := []string{serverNonce, "78"} // for the greeting, and for the command
			return reply(s, request, success, map[string]string{"_nonce": nonces[n]})
		}},
		{name: "an old answer", fails: "expired",
			answer: func(_ int, request table) []byte {
				return reply(s, request, success, map[string]string{"_exp": "1000"})
			}},
		{name: "an answer of another key", fails: "does not accept key k", answer: func(_ int, request table) []byte {
			other, err := newSigner("hmac-sha256", "YW5vdGhlcg==")
			if err != nil {
				t.Error(err)
			}
			return reply(other, request, success, nil)
		}},
		{name: "an answer in another protocol", fails: "not one of a control channel",
			answer: func(int, table) []byte { return []byte{0, 0, 0, 4, 'H', 'T', 'T', 'P'} }},
		{name: "a huge answer", fails: "too long", answer: func(int, table) []byte { return binary.BigEndian.AppendUint32(nil, maxMessage+1) }},
	} {
		t.Run(tt.name, func(t *testing.T) {
			text, err := client(t, (&channel{s, tt.answer}).dial).Do(t.Context(), "showzone example.org")
			isExpected := err == nil && text == tt.text
			if tt.fails != "" {
				isExpected = err != nil && strings.Contains(err.Error(), tt.fails)
			}
			if !isExpected {
				t.Errorf("%q, %v; want %q, %q", text, err, tt.text, tt.fails)
			}
		})
	}
}

// TestMessagesAreUnique checks the nonce, and that each message has another serial.
func TestMessagesAreUnique(t *testing.T) {
	s := clientSigner(t)
	var seen []table
	answer := func(_ int, request table) []byte {
		seen = append(seen, request)
		return reply(s, request, table{{"result", "0"}}, nil)
	}
	c := client(t, (&channel{s, answer}).dial)
	if _, err := c.Do(t.Context(), "notify example.org"); err != nil {
		t.Fatal(err)
	}
	if len(seen) != 2 || seen[0].text("_data", "type") != "null" || seen[1].text("_data", "type") != "notify example.org" {
		t.Fatalf("%v; want the greeting and the command", seen)
	}
	greeting, command := seen[0], seen[1]
	if greeting.text("_ctrl", "_nonce") != "" || command.text("_ctrl", "_nonce") != serverNonce {
		t.Errorf("%v; want the nonce only in the command", seen)
	}
	if greeting.text("_ctrl", "_ser") == command.text("_ctrl", "_ser") {
		t.Errorf("%v; want different serials", seen)
	}
}

// TestCommandsShareAConnection checks that successive commands have one greeting, also after an error of the server,
// and that there is a new one after a pause or a lost connection.
func TestCommandsShareAConnection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := clientSigner(t)
		greetings := 0
		answer := func(_ int, request table) []byte {
			switch request.text("_data", "type") {
			case "null":
				greetings++
			case "showzone example.org":
				return reply(s, request, table{{"result", "23"}, {"err", "not found"}}, nil)
			case "hang":
				return nil
			}
			return reply(s, request, table{{"result", "0"}}, nil)
		}

		c := client(t, (&channel{s, answer}).dial)
		for _, step := range []struct {
			pause     time.Duration
			command   string
			greetings int
		}{
			{command: "status", greetings: 1},
			{command: "showzone example.org", greetings: 1},
			{pause: idleTimeout / 2, command: "status", greetings: 1},
			{pause: idleTimeout * 3 / 4, command: "status", greetings: 1},
			{pause: idleTimeout * 2, command: "status", greetings: 2},
			{command: "hang", greetings: 2},
			{command: "status", greetings: 3},
		} {
			time.Sleep(step.pause)
			_, err := c.Do(t.Context(), step.command)
			var refused *Error
			var unreachable *Unreachable
			wantsRefused := step.command == "showzone example.org"
			wantsUnreachable := step.command == "hang"
			if errors.As(err, &refused) != wantsRefused || errors.As(err, &unreachable) != wantsUnreachable {
				t.Errorf("%s: %v", step.command, err)
			}
			if greetings != step.greetings {
				t.Errorf("%s after %s: %d greetings, want %d", step.command, step.pause, greetings, step.greetings)
			}
		}
		time.Sleep(2 * time.Hour) // until the fake server returns
	})
}

func TestFailuresHaveTypes(t *testing.T) {
	s := clientSigner(t)
	success := func(_ int, request table) []byte { return reply(s, request, table{{"result", "0"}}, nil) }
	other, err := newSigner("hmac-sha256", "YW5vdGhlcg==")
	if err != nil {
		t.Fatal(err)
	}
	var denied *Denied
	var unreachable *Unreachable
	for _, tt := range []struct {
		name string
		dial func(context.Context, string, string) (net.Conn, error)
		want any
	}{
		{name: "the server rejects the greeting", dial: (&channel{other, success}).dial, want: &denied},
		{
			name: "no server",
			dial: func(context.Context, string, string) (net.Conn, error) { return nil, errors.New("refused") },
			want: &unreachable,
		},
		{name: "the server never answers", dial: (&channel{s, func(int, table) []byte { return nil }}).dial, want: &unreachable},
		{
			name: "the server never answers the command",
			dial: (&channel{s, func(n int, request table) []byte {
				if n == 0 {
					return success(n, request)
				}
				return nil
			}}).dial,
			want: &unreachable,
		},
	} {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				start := time.Now()
				_, err := client(t, tt.dial).Do(t.Context(), "status")
				if !errors.As(err, tt.want) {
					t.Errorf("%v; want %T", err, tt.want)
				}
				if took := time.Since(start); took > defaultTimeout {
					t.Errorf("after %s; want at most %s", took, defaultTimeout)
				}
				time.Sleep(2 * time.Hour) // until the fake server returns
			})
		})
	}
}
