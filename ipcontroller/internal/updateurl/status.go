package updateurl

// State is the state of a URL.
type State string

// The states. Only Calling and the three results of a call are stored.
const (
	Waiting  State = "waiting"  // a call is due, or an address is not known
	Stalled  State = "stalled"  // the URL has been waiting for too long
	Calling  State = "calling"  // a call has started, and its result is not known
	Accepted State = "accepted" // the service has accepted the last call
	Failed   State = "failed"   // the fault is temporary, and there will be another attempt
	Refused  State = "refused"  // the service has refused the last call, and there is none until the Secret changes
	Invalid  State = "invalid"  // the Secret or a setting must be corrected
)

// IsFailure reports whether the state is one that users must know of.
func (s State) IsFailure() bool { return s == Stalled || s == Failed || s == Refused || s == Invalid }

// Status is a State with its details, for users.
type Status struct {
	State  State
	Detail string
}
