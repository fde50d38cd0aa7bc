// Command lookups queries a DNS server continuously, as a busy pod does, until its standard input is closed and it has sent the minimum
// number of queries. It then prints a Tally as JSON.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"net"
	"os"
	"syscall"
	"time"

	"github.com/miekg/dns"
)

// Tally is the final report.
type Tally struct {
	Asked  int
	Failed []string      // at most maxFailures
	Worst  time.Duration // the longest response time

	portCounter int // selects the next source port
}

const (
	maxFailures = 100
	pause       = 5 * time.Millisecond
	timeout     = 5 * time.Second // that of the C library's resolver
)

func main() {
	least := flag.Int("least", 0, "minimum number of queries")
	flag.Parse()
	if flag.NArg() < 2 {
		fmt.Fprintln(os.Stderr, "usage: lookups [-least=N] SERVER:PORT NAME...")
		os.Exit(2)
	}
	server := flag.Arg(0)
	names := flag.Args()[1:]

	ctx, stop := context.WithCancel(context.Background())
	go func() {
		_, _ = io.Copy(io.Discard, os.Stdin)
		stop()
	}()

	// The counter starts at the number of pauses since 1970, so that it is ahead of the previous client.
	t := Tally{portCounter: int(time.Now().UnixMilli() / pause.Milliseconds())}
	needsMoreQueries := func() bool { return t.Asked < *least && len(t.Failed) < maxFailures }
	for i := 0; ctx.Err() == nil || needsMoreQueries(); i++ {
		t.query(server, names[i%len(names)])
		time.Sleep(pause)
	}
	_ = json.NewEncoder(os.Stdout).Encode(t)
}

// query sends one query without retries. It uses a new source port, so that each query can reach another replica.
func (t *Tally) query(server, name string) {
	t.Asked++
	conn, err := t.dial(server)
	if err != nil {
		t.fail(name, err)
		return
	}
	defer conn.Close()

	client := dns.Client{Timeout: timeout}
	reply, rtt, err := client.ExchangeWithConn(new(dns.Msg).SetQuestion(dns.Fqdn(name), dns.TypeA), conn)
	switch {
	case err != nil:
		t.fail(name, err)
	case reply.Rcode != dns.RcodeSuccess || len(reply.Answer) == 0:
		t.fail(name, fmt.Errorf("%s, %d records", dns.RcodeToString[reply.Rcode], len(reply.Answer)))
	default:
		t.Worst = max(t.Worst, rtt)
	}
}

// dial uses the next free source port. conntrack keeps a port's destination for 30 s, so ports must not be reused sooner, which a client
// with a normal query rate would not do either. The first port depends on the clock, so that a client does not reuse the ports of the
// previous client.
func (t *Tally) dial(server string) (*dns.Conn, error) {
	const lowest, highest = 12_000, 32_000
	for {
		t.portCounter++
		port := lowest + t.portCounter%(highest-lowest)
		dialer := net.Dialer{LocalAddr: &net.UDPAddr{Port: port}}
		conn, err := dialer.Dial("udp", server)
		if err == nil {
			return &dns.Conn{Conn: conn}, nil
		}
		if !errors.Is(err, syscall.EADDRINUSE) {
			return nil, err
		}
	}
}

func (t *Tally) fail(name string, err error) {
	if len(t.Failed) < maxFailures {
		t.Failed = append(t.Failed, fmt.Sprintf("%s %s: %v", time.Now().UTC().Format(time.TimeOnly), name, err))
	}
}
