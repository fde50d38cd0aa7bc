// Package manyspokes has only tests. They run spokes that share their zones: real webhooks with the values of the chart's examples,
// on the fakes of the clouds, in simulated time. Most count requests, and `make bench` runs those at full size. Random histories check that
// caches and narrow permissions hold up no change, and `make simulate KIND=caches` runs more of those.
package manyspokes
