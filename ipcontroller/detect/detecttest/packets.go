package detecttest

import (
	"bytes"
	"encoding/binary"
	"io"
	"log"
	"net"
	"net/netip"
	"strings"
	"sync"
	"time"

	"github.com/pion/stun/v3"
	"golang.org/x/net/dns/dnsmessage"
)

// quiet discards the log of net/http about clients that disconnect.
func quiet() *log.Logger { return log.New(io.Discard, "", 0) }

// serve responds to each datagram with the result of answer, concurrently.
func serve(conn net.PacketConn, answer func([]byte) [][]byte) {
	var all sync.WaitGroup
	defer all.Wait()
	buf := make([]byte, 4096)
	for {
		n, from, err := conn.ReadFrom(buf)
		if err != nil {
			return
		}
		query := bytes.Clone(buf[:n])
		all.Go(func() {
			for _, p := range answer(query) {
				conn.WriteTo(p, from) //nolint:errcheck // a lost datagram
			}
		})
	}
}

// serveDoT responds to one query on each connection.
func (o *Operator) serveDoT() {
	for {
		conn, err := o.dot.Accept()
		if err != nil {
			return
		}
		o.serving.Go(func() {
			defer conn.Close()
			conn.SetDeadline(time.Now().Add(10 * time.Second)) //nolint:errcheck // then the read fails
			var size [2]byte
			if _, err := io.ReadFull(conn, size[:]); err != nil {
				return
			}
			query := make([]byte, binary.BigEndian.Uint16(size[:]))
			if _, err := io.ReadFull(conn, query); err != nil {
				return
			}
			for _, p := range o.replies(query, o.answerDNS) {
				length := binary.BigEndian.AppendUint16(nil, uint16(len(p)))
				conn.Write(append(length, p...)) //nolint:errcheck // the client has disconnected
			}
		})
	}
}

// answerDNS returns the response to a query for an address or TXT record, in any class. For o-o.myaddr.l.google.com, it responds like
// Google. It returns nil for packets that are not queries.
func (o *Operator) answerDNS(query []byte, addr netip.Addr) []byte {
	var m dnsmessage.Message
	if err := m.Unpack(query); err != nil || len(m.Questions) != 1 {
		return nil
	}
	q := m.Questions[0]
	m.Response = true
	m.Answers = nil
	m.Additionals = nil
	add := func(body dnsmessage.ResourceBody) {
		m.Answers = append(m.Answers, dnsmessage.Resource{Header: dnsmessage.ResourceHeader{Name: q.Name, Class: q.Class}, Body: body})
	}
	switch {
	case q.Type == dnsmessage.TypeTXT:
		add(&dnsmessage.TXTResource{TXT: []string{addr.String()}})
		if strings.HasPrefix(q.Name.String(), "o-o.myaddr.") {
			add(&dnsmessage.TXTResource{TXT: []string{"edns0-client-subnet " + addr.String() + "/24"}})
		}
	case q.Type == dnsmessage.TypeA && addr.Is4():
		add(&dnsmessage.AResource{A: addr.As4()})
	case q.Type == dnsmessage.TypeAAAA && addr.Is6():
		add(&dnsmessage.AAAAResource{AAAA: addr.As16()})
	}
	reply, err := m.Pack()
	if err != nil {
		return nil
	}
	return reply
}

// answerSTUN returns the response to a binding request, or nil for other packets.
func (o *Operator) answerSTUN(request []byte, addr netip.Addr) []byte {
	m := new(stun.Message)
	if stun.Decode(request, m) != nil || m.Type != stun.BindingRequest {
		return nil
	}
	return STUNReply(m.TransactionID, addr)
}

// STUNReply returns the success response to the request with a transaction ID.
func STUNReply(id [stun.TransactionIDSize]byte, addr netip.Addr) []byte {
	m, err := stun.Build(stun.NewTransactionIDSetter(id), stun.BindingSuccess, &stun.XORMappedAddress{IP: net.IP(addr.AsSlice()), Port: 40000})
	if err != nil {
		return nil
	}
	return m.Raw
}
