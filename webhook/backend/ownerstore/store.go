package ownerstore

import (
	"context"
	"sync"
)

// Store keeps the ownership records of one service. Several processes may use it at the same time.
type Store interface {
	// Edit passes the data to edit, or nil if there is none, and stores the result if that differs. It calls edit again if another process
	// has changed the data meanwhile.
	Edit(ctx context.Context, edit func(data []byte) ([]byte, error)) error
	// String names the store in messages.
	String() string
}

// InMemory is a Store that is lost when the program exits. The zero value is empty.
type InMemory struct {
	mu   sync.Mutex
	data []byte
}

// Edit implements Store.
func (m *InMemory) Edit(_ context.Context, edit func([]byte) ([]byte, error)) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	data, err := edit(m.data)
	if err == nil {
		m.data = data
	}
	return err
}

// String implements Store.
func (*InMemory) String() string { return "memory" }
