package gss

import (
	"bytes"
	"testing"

	"github.com/jcmturner/gokrb5/v8/crypto"
	"github.com/jcmturner/gokrb5/v8/gssapi"
	"github.com/jcmturner/gokrb5/v8/iana/keyusage"
	"github.com/jcmturner/gokrb5/v8/types"
	"pgregory.net/rapid"
)

// established returns an established context with the given key.
func established(t rapid.TB, key types.EncryptionKey, sequence uint64) *Context {
	c := &Context{sequence: sequence, flags: gssapi.MICTokenFlagAcceptorSubkey}
	if err := c.derive(key); err != nil {
		t.Fatal(err)
	}
	return c
}

func drawKey(t *rapid.T) types.EncryptionKey {
	kind := rapid.SampledFrom(SignTypes()).Draw(t, "kind")
	e, err := crypto.GetEtype(kind)
	if err != nil {
		t.Fatal(err)
	}
	size := e.GetKeyByteSize()
	return types.EncryptionKey{KeyType: kind, KeyValue: rapid.SliceOfN(rapid.Byte(), size, size).Draw(t, "key")}
}

// The Kerberos library creates and verifies the same tokens for a complete message.
func TestTokensAreThoseOfAnotherImplementation(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		const ourMessages, serverMessages = true, false
		const expectFromAcceptor = false
		key := drawKey(t)
		message := rapid.SliceOfN(rapid.Byte(), 1, 100).Draw(t, "message")
		number := rapid.Uint64().Draw(t, "number")
		c := established(t, key, number)
		cut := rapid.IntRange(0, len(message)).Draw(t, "cut")

		digest := c.Digest(ourMessages)
		digest.Write(message[:cut])
		digest.Write(message[cut:])
		ours := c.Sign(digest)
		if len(ours) != c.Size() {
			t.Fatalf("a token has %d bytes, Size returns %d", len(ours), c.Size())
		}

		var token gssapi.MICToken
		if err := token.Unmarshal(ours, expectFromAcceptor); err != nil {
			t.Fatal(err)
		}
		token.Payload = message
		if ok, err := token.Verify(key, keyusage.GSSAPI_INITIATOR_SIGN); !ok || token.SndSeqNum != number {
			t.Fatalf("our token is not accepted: %v", err)
		}

		theirs := gssapi.MICToken{Flags: gssapi.MICTokenFlagSentByAcceptor, SndSeqNum: number, Payload: message}
		if err := theirs.SetChecksum(key, keyusage.GSSAPI_ACCEPTOR_SIGN); err != nil {
			t.Fatal(err)
		}
		b, err := theirs.Marshal()
		if err != nil {
			t.Fatal(err)
		}
		trusted := func(message, token []byte) bool {
			digest := c.Digest(serverMessages)
			digest.Write(message)
			return c.Verify(digest, token)
		}
		if !trusted(message, b) {
			t.Fatal("the server's token is not trusted")
		}
		if trusted(message, ours) {
			t.Fatal("our own token is accepted as the server's")
		}
		forged := bytes.Clone(b)
		place := rapid.IntRange(0, len(b)-1).Draw(t, "place")
		bit := rapid.IntRange(0, 7).Draw(t, "bit")
		forged[place] ^= 1 << bit
		trustsAltered := trusted(message, forged) || trusted(append(message, 0), b)
		trustsIncomplete := trusted(message, b[:len(b)-1]) || trusted(message, nil)
		if trustsAltered || trustsIncomplete {
			t.Fatal("a forged token is trusted")
		}
	})
}

func TestOnlyAESSigns(t *testing.T) {
	t.Parallel()
	const rc4 = 23
	if err := new(Context).derive(types.EncryptionKey{KeyType: rc4, KeyValue: make([]byte, 16)}); err == nil {
		t.Error("RC4 is accepted")
	}
}

// A server may send any token to complete a context.
func FuzzFinish(f *testing.F) {
	key := types.EncryptionKey{KeyType: SignTypes()[0], KeyValue: make([]byte, 32)}
	f.Add([]byte(reply))
	f.Add([]byte(failure + "\x7e\x00"))           // an empty KRB-ERROR
	f.Add([]byte(reply + "\x6f\x03\x30\x01\x00")) // an incomplete AP-REP
	oneByteEncrypted := "\x6f\x1a\x30\x18\xa0\x03\x02\x01\x05\xa1\x03\x02\x01\x0f\xa2\x0c\x30\x0a\xa0\x03\x02\x01\x12\xa2\x03\x04\x01\x00"
	f.Add([]byte(reply + oneByteEncrypted))
	f.Fuzz(func(t *testing.T, token []byte) {
		c := &Context{ticket: &Ticket{key: key}}
		if c.Finish(token) == nil {
			t.Fatalf("% x finishes a context", token)
		}
	})
}
