// Package manyspokes has only tests. They count the requests of many spokes that share their zones: real webhooks with the values of the
// hub-and-spoke examples, on the fakes of the clouds, in simulated time. `make bench` runs them at full size.
package manyspokes
