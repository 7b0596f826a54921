package provider

// InterruptedError reports that the work of a run may have been undone.
// Its text follows the run's name in a condition.
type InterruptedError string

func (e InterruptedError) Error() string { return string(e) }
