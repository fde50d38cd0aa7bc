package view

// SetPartSize makes Adjust decide about this number of endpoints at a time.
func (p *Provider) SetPartSize(endpoints int) { p.adjuster.partSize = endpoints }
