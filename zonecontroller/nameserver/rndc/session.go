package rndc

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"strconv"
	"syscall"
	"time"
)

// session is a connection to the server.
type session struct {
	client     *Client
	conn       net.Conn
	serial     uint32
	nonce      string      // empty until the server has sent one
	closeTimer *time.Timer // closes an unused connection
}

// connect opens a connection and requests a nonce.
func (c *Client) connect(ctx context.Context) (*session, error) {
	conn, err := c.cfg.Dial(ctx, "tcp", c.cfg.Addr)
	if err != nil {
		return nil, c.unreachable(ctx, err)
	}
	s := &session{client: c, conn: conn, serial: rand.Uint32() >> 1} // the lower half of the range leaves room to count up
	response, err := s.exchange(ctx, "null")                         // the greeting: a command without effect
	if err == nil {
		s.nonce = response.text("_ctrl", "_nonce")
		if s.nonce != "" {
			return s, nil
		}
		err = fmt.Errorf("rndc: %s sent no nonce", c.cfg.Addr)
	}
	s.close()
	if errors.Is(err, errSignature) || errors.Is(err, io.EOF) || errors.Is(err, syscall.ECONNRESET) {
		return nil, &Denied{c.cfg.Addr, c.cfg.Key.Name, err}
	}
	return nil, err
}

// close ends the connection, if there is one.
func (s *session) close() {
	if s != nil {
		_ = s.conn.Close()
	}
}

// exchange sends a command and reads the response, which must be signed, current, and for this command.
func (s *session) exchange(ctx context.Context, command string) (table, error) {
	if s.closeTimer != nil {
		s.closeTimer.Stop()
	}
	stop := context.AfterFunc(ctx, func() { _ = s.conn.SetDeadline(time.Unix(1, 0)) }) // a deadline in the past interrupts reads and writes
	defer stop()

	s.serial++
	now := s.client.cfg.Now()
	serial := strconv.FormatUint(uint64(s.serial), 10)
	ctrl := table{
		{"_ser", serial},
		{"_tim", strconv.FormatInt(now.Unix(), 10)},
		{"_exp", strconv.FormatInt(now.Add(messageLifetime).Unix(), 10)},
	}
	if s.nonce != "" {
		ctrl = append(ctrl, entry{"_nonce", s.nonce})
	}
	msg := s.client.signer.message(table{{"_ctrl", ctrl}, {"_data", table{{"type", command}}}})
	if len(msg) > maxMessage {
		return nil, fmt.Errorf("rndc: a command of %d bytes is too long", len(msg))
	}
	if _, err := s.conn.Write(msg); err != nil {
		return nil, s.client.unreachable(ctx, err)
	}

	b, err := read(s.conn)
	if err != nil {
		return nil, s.client.unreachable(ctx, err)
	}
	response, err := s.client.signer.verify(b)
	if err != nil {
		return nil, fmt.Errorf("rndc: %s: %w", s.client.cfg.Addr, err)
	}
	if err := checkResponse(response, serial, s.nonce, s.client.cfg.Now()); err != nil {
		return nil, fmt.Errorf("rndc: %s: %w", s.client.cfg.Addr, err)
	}
	return response, nil
}

// read reads a message with its length.
func read(r io.Reader) ([]byte, error) {
	var size [4]byte
	if _, err := io.ReadFull(r, size[:]); err != nil {
		return nil, err
	}
	n := binary.BigEndian.Uint32(size[:])
	if n > maxMessage {
		return nil, fmt.Errorf("an answer of %d bytes is too long", n)
	}
	b := make([]byte, n)
	_, err := io.ReadFull(r, b)
	return b, err
}

// checkResponse returns an error unless the response matches the serial and nonce of the request, and has not expired.
func checkResponse(response table, serial, nonce string, now time.Time) error {
	if response.text("_ctrl", "_rpl") != "1" || response.text("_ctrl", "_ser") != serial {
		return errors.New("it sent something else instead of the response")
	}
	if nonce != "" && response.text("_ctrl", "_nonce") != nonce {
		return errors.New("the answer belongs to another connection")
	}
	expires, err := strconv.ParseInt(response.text("_ctrl", "_exp"), 10, 64)
	// The server has accepted our time, so its clock differs by at most maxClockSkew.
	if err != nil || now.Add(-maxClockSkew).Unix() > expires {
		return errors.New("the answer has expired")
	}
	return nil
}
