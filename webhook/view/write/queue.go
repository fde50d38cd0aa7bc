package write

import "sync"

// queue runs functions in the background, one after the other. Its zero value is ready to use.
type queue struct {
	mu   sync.Mutex
	last chan struct{} // closed when the last function has returned; nil before the first one
}

// add runs a function after those that were added before. It does not wait.
func (q *queue) add(run func()) {
	q.mu.Lock()
	defer q.mu.Unlock()
	previous, done := q.last, make(chan struct{})
	q.last = done
	go func() {
		defer close(done)
		if previous != nil {
			<-previous
		}
		run()
	}()
}

// wait returns when the functions that were added before have returned.
func (q *queue) wait() {
	q.mu.Lock()
	last := q.last
	q.mu.Unlock()
	if last != nil {
		<-last
	}
}
