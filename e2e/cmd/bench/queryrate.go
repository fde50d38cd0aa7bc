package main

import (
	"context"
	"errors"
	"fmt"
	"math"
	"net"
	"net/netip"
	"path/filepath"
	"sync/atomic"
	"time"

	"github.com/miekg/dns"
	"github.com/prometheus/procfs"
	"golang.org/x/sync/errgroup"

	"github.com/spokedns/spokedns/e2e/stack"
)

// queryRate compares the central DNS with a CoreDNS that serves the same names from a zone file.
func (b *bench) queryRate(ctx context.Context, central *stack.CoreDNS) (row, error) {
	r := row{work: "the central DNS: the highest rate at which one replica answers all queries"}
	path := filepath.Join(b.stack.Dir, "zone.db")
	port, err := stack.FreePort()
	if err := errors.Join(err, zoneFile{name: centralZone, hosts: b.nameCount}.write(path)); err != nil {
		return r, err
	}
	plain, err := b.startCoreDNS(ctx, "file", fmt.Sprintf("%s:%d {\nbind 127.0.0.1\nfile %s\n}\n", centralZone, port, path), port)
	if err != nil {
		return r, err
	}

	limit, limitErr := b.highestRate(ctx, plain)
	ours, err := b.highestRate(ctx, central)
	r.limits = []cell{textCell("", "CoreDNS with a zone file: %d a second", limit)}
	r.ours = []cell{textCell("", "%d a second", ours)}
	r.reason = "Both lose queries when the socket's receive buffer is full. Ours also reads each name from etcd once a second."
	r.addTarget(2*ours >= limit, r.ours[0].text, "at least half as high as with a zone file")
	return r, errors.Join(limitErr, err)
}

// highestRate returns the highest of some rates, in queries a second, at which the server answers all queries. It logs where the queries
// of higher rates are lost.
func (b *bench) highestRate(ctx context.Context, server *stack.CoreDNS) (int, error) {
	for _, rate := range []int{40_000, 30_000, 20_000, 15_000, 12_000, 10_000, 8000, 6000, 4000, 2000, 1000} {
		before, beforeErr := droppedAt(server.Addr)
		sent, answered, err := query(ctx, server.Addr, rate, math.MaxInt32, 5*time.Second)
		after, afterErr := droppedAt(server.Addr)
		if err := errors.Join(beforeErr, err, afterErr, ctx.Err()); err != nil {
			return rate, err
		}
		if answered == sent {
			return rate, nil
		}
		b.logf("  %s, %d queries a second: %d unanswered, %d dropped at its socket", server.Name, rate, sent-answered, after-before)
	}
	return 0, nil
}

// droppedAt returns how many datagrams the kernel has dropped at a UDP port, because the receive buffer was full.
func droppedAt(addr string) (dropped uint64, err error) {
	fs, err := procfs.NewDefaultFS()
	if err != nil {
		return 0, err
	}
	sockets, err := fs.NetUDP()
	for _, s := range sockets {
		if s.LocalPort == uint64(netip.MustParseAddrPort(addr).Port()) && s.Drops != nil {
			dropped += *s.Drops
		}
	}
	return dropped, err
}

// query sends this number of queries a second to a DNS server, for one name after the other, and counts the answers. A connection
// that is behind sends at most maxBurst of the missing queries.
func query(ctx context.Context, addr string, perSecond, maxBurst int, duration time.Duration) (sent, answered int64, err error) {
	const (
		connections = 4
		names       = 1000
		readBuffer  = 4 << 20 // bytes
		pause       = time.Millisecond
	)
	queries := make([][]byte, names)
	for i := range queries {
		name := addressRecord(centralZone, i, firstGeneration).DNSName
		m := new(dns.Msg).SetQuestion(dns.Fqdn(name), dns.TypeA)
		if queries[i], err = m.Pack(); err != nil {
			return 0, 0, err
		}
	}

	var sentCount, answerCount atomic.Int64
	g, ctx := errgroup.WithContext(ctx)
	start := time.Now()
	sendAtRate := func(conn *net.UDPConn) error {
		n := 0
		for ctx.Err() == nil && time.Since(start) < duration {
			// The number of queries that this connection should have sent by now.
			due := int(time.Since(start).Seconds() * float64(perSecond) / connections)
			for n = max(n, due-maxBurst); n < due; n++ {
				if _, err := conn.Write(queries[n%names]); err != nil {
					return err
				}
				sentCount.Add(1)
			}
			time.Sleep(pause)
		}
		return nil
	}

	for range connections {
		conn, err := net.DialUDP("udp", nil, net.UDPAddrFromAddrPort(netip.MustParseAddrPort(addr)))
		if err != nil {
			return 0, 0, err
		}
		defer conn.Close()
		// With a large buffer, this client loses no responses.
		if err := errors.Join(conn.SetReadBuffer(readBuffer), conn.SetReadDeadline(start.Add(duration+time.Second))); err != nil {
			return 0, 0, err
		}

		g.Go(func() error {
			answerCount.Add(countAnswers(conn))
			return nil
		})
		g.Go(func() error { return sendAtRate(conn) })
	}

	err = g.Wait()
	return sentCount.Load(), answerCount.Load(), err
}

// countAnswers counts the successful responses until the read deadline.
func countAnswers(conn *net.UDPConn) (count int64) {
	response := make([]byte, dns.MinMsgSize)
	for {
		n, err := conn.Read(response)
		if err != nil {
			return count // the deadline has passed
		}
		if hasOneAnswerRecord(response[:n]) {
			count++
		}
	}
}

// hasOneAnswerRecord reports whether a packed response is successful and has one answer. It reads only the header, to save time.
func hasOneAnswerRecord(response []byte) bool {
	const (
		rcodeByte          = 3
		rcodeMask          = 0x0f
		answerCountLowByte = 7
	)
	if len(response) <= answerCountLowByte {
		return false
	}
	return response[rcodeByte]&rcodeMask == dns.RcodeSuccess && response[answerCountLowByte] == 1
}
