// Package parallel distributes work to goroutines, and converts panics in them to errors.
package parallel

import (
	"runtime"

	"golang.org/x/sync/errgroup"

	"github.com/spokedns/spokedns/webhook/backend"
)

// Caught returns a function that converts a panic to an error with its stack position. A single record or backend must not stop the
// process.
func Caught(do func() error) func() error {
	return func() (err error) {
		if panicked := backend.Caught(func() { err = do() }); panicked != nil {
			return panicked
		}
		return err
	}
}

// chunkSize is the number of elements that a goroutine processes at a time.
const chunkSize = 4096

// Chunks returns the number of chunks for n elements.
func Chunks(n int) int { return (n + chunkSize - 1) / chunkSize }

// InChunks calls do for each chunk of n elements, in parallel on all processors.
func InChunks(n int, do func(chunk, from, to int)) error {
	var g errgroup.Group
	g.SetLimit(runtime.GOMAXPROCS(0))
	for chunk := range Chunks(n) {
		g.Go(Caught(func() error {
			from := chunk * chunkSize
			do(chunk, from, min(n, from+chunkSize))
			return nil
		}))
	}
	return g.Wait()
}
