package gss

import (
	"bytes"
	"crypto/hmac"
	"encoding/binary"
	"errors"
	"fmt"
	"hash"
	"slices"
	"time"

	"github.com/jcmturner/gokrb5/v8/asn1tools"
	"github.com/jcmturner/gokrb5/v8/crypto"
	"github.com/jcmturner/gokrb5/v8/crypto/common"
	"github.com/jcmturner/gokrb5/v8/crypto/etype"
	"github.com/jcmturner/gokrb5/v8/gssapi"
	"github.com/jcmturner/gokrb5/v8/iana/chksumtype"
	"github.com/jcmturner/gokrb5/v8/iana/flags"
	"github.com/jcmturner/gokrb5/v8/iana/keyusage"
	"github.com/jcmturner/gokrb5/v8/messages"
	"github.com/jcmturner/gokrb5/v8/types"
)

// Context is a GSS context with a server, initiated by us. It signs and verifies with MIC tokens (RFC 4121 §4.2.6.1), which consist of a
// header and an HMAC of message and header.
type Context struct {
	ticket *Ticket
	proof  types.Authenticator // the server's token must contain the time of this authenticator

	etype        etype.EType
	ours, theirs []byte // the keys of the HMACs
	flags        byte
	sequence     uint64
}

// Context tokens begin with the mechanism's object identifier and the token type (RFC 4121 §4.1).
const (
	mechanism = "\x06\x09\x2a\x86\x48\x86\xf7\x12\x01\x02\x02"
	request   = mechanism + "\x01\x00"
	reply     = mechanism + "\x02\x00"
	failure   = mechanism + "\x03\x00"
)

// The header of a MIC token has micID twice, the flags, micFiller five times, and the sequence number.
const (
	micID     = 4
	micFiller = 0xff
)

// micHeader is the length of a MIC token without its HMAC.
const micHeader = 16

// Begin returns a context and the token for the server. Finish completes the context.
func (t *Ticket) Begin() (c *Context, token []byte, err error) {
	c = &Context{ticket: t}
	if c.proof, err = types.NewAuthenticator(t.realm, t.user); err != nil {
		return nil, nil, err
	}

	// No channel bindings, and the flags that DNS servers require (RFC 4121 §4.1.1, RFC 3645 §3.1.1).
	const bindingsLength = 16
	sum := binary.LittleEndian.AppendUint32(nil, bindingsLength)
	sum = append(sum, make([]byte, bindingsLength)...)
	sum = binary.LittleEndian.AppendUint32(sum, gssapi.ContextFlagMutual|gssapi.ContextFlagReplay|gssapi.ContextFlagInteg)
	c.proof.Cksum = types.Checksum{CksumType: chksumtype.GSSAPI, Checksum: sum}

	apReq, err := messages.NewAPReq(t.message, t.key, c.proof)
	if err != nil {
		return nil, nil, err
	}
	types.SetFlag(&apReq.APOptions, flags.APOptionMutualRequired)
	b, err := apReq.Marshal()
	if err != nil {
		return nil, nil, err
	}
	return c, asn1tools.AddASNAppTag(append([]byte(request), b...), 0), nil
}

// Finish processes the server's token, which proves that the server knows the ticket's key.
func (c *Context) Finish(token []byte) error {
	return recoverPanic(func() error { return c.finish(token) })
}

func (c *Context) finish(token []byte) error {
	if _, b, failed := bytes.Cut(token, []byte(failure)); failed {
		var rejection messages.KRBError
		if err := rejection.Unmarshal(b); err != nil {
			return err
		}
		return rejection
	}

	_, b, ok := bytes.Cut(token, []byte(reply))
	if !ok {
		return errors.New("the server's token is not a Kerberos token")
	}
	var rep messages.APRep
	if err := rep.Unmarshal(b); err != nil {
		return err
	}
	b, err := crypto.DecryptEncPart(rep.EncPart, c.ticket.key, keyusage.AP_REP_ENCPART)
	if err != nil {
		return err
	}
	var part messages.EncAPRepPart
	if err := part.Unmarshal(b); err != nil {
		return err
	}
	if part.CTime.Unix() != c.proof.CTime.Unix() || part.Cusec != c.proof.Cusec {
		return errors.New("the server's token is for another request")
	}

	key := c.ticket.key
	if part.Subkey.KeyType != 0 {
		key = part.Subkey
		c.flags = gssapi.MICTokenFlagAcceptorSubkey
	}
	c.sequence = uint64(c.proof.SeqNumber)
	return c.derive(key)
}

func (c *Context) derive(key types.EncryptionKey) (err error) {
	if !slices.Contains(SignTypes(), key.KeyType) {
		return fmt.Errorf("the server signs with encryption type %d: must be an AES type", key.KeyType)
	}
	if c.etype, err = crypto.GetEtype(key.KeyType); err != nil {
		return err
	}
	if c.ours, err = c.etype.DeriveKey(key.KeyValue, common.GetUsageKc(keyusage.GSSAPI_INITIATOR_SIGN)); err != nil {
		return err
	}
	c.theirs, err = c.etype.DeriveKey(key.KeyValue, common.GetUsageKc(keyusage.GSSAPI_ACCEPTOR_SIGN))
	return err
}

// Until returns when the ticket, and with it the context, expires.
func (c *Context) Until() time.Time { return c.ticket.until }

// Size returns the length of a signature in bytes.
func (c *Context) Size() int { return micHeader + c.etype.GetHMACBitLength()/8 }

// Digest returns the hash for signing our messages, or for verifying the server's.
func (c *Context) Digest(ours bool) hash.Hash {
	if ours {
		return hmac.New(c.etype.GetHashFunc(), c.ours)
	}
	return hmac.New(c.etype.GetHashFunc(), c.theirs)
}

// Sign returns the signature of one of our messages.
func (c *Context) Sign(digest hash.Hash) []byte {
	token := []byte{micID, micID, c.flags, micFiller, micFiller, micFiller, micFiller, micFiller}
	token = binary.BigEndian.AppendUint64(token, c.sequence)
	c.sequence++
	return c.appendHMAC(digest, token)
}

// Verify reports whether the token is the server's signature of the message. The sequence number is not checked, because TSIG binds the
// messages of a response to each other and to the request.
func (c *Context) Verify(digest hash.Hash, token []byte) bool {
	if len(token) != c.Size() {
		return false
	}
	isMIC := token[0] == micID && token[1] == micID
	isFromServer := token[2]&gssapi.MICTokenFlagSentByAcceptor != 0
	if !isMIC || !isFromServer {
		return false
	}
	header := slices.Clone(token[:micHeader])
	return hmac.Equal(token, c.appendHMAC(digest, header))
}

func (c *Context) appendHMAC(digest hash.Hash, header []byte) []byte {
	digest.Write(header)
	return append(header, digest.Sum(nil)[:c.etype.GetHMACBitLength()/8]...)
}
