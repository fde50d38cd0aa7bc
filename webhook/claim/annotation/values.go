package annotation

import (
	"math"
	"strconv"
	"time"
)

// The standard prefixes of external-dns's annotations.
const (
	Prefix      = "external-dns.kubernetes.io/"       // since v0.22
	AlphaPrefix = "external-dns.alpha.kubernetes.io/" // before v0.22
)

// OwnController is the only value of the annotation controller with which external-dns reads an object.
const OwnController = "dns-controller"

// IsTTL reports whether external-dns accepts a value of the annotation ttl. Unlike external-dns's own function, it does not log.
func IsTTL(value string) bool {
	seconds, err := strconv.ParseInt(value, 10, 64)
	if duration, notDuration := time.ParseDuration(value); notDuration == nil {
		seconds, err = int64(duration.Seconds()), nil
	}
	return err == nil && seconds >= 1 && seconds <= math.MaxInt32
}
