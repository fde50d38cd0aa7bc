package view

// Readable reports for each view that has zones whether all of them could be read at the last attempt. It sends no request.
func (p *Provider) Readable() map[string]bool {
	readable := map[string]bool{}
	zoning := p.zones.Zoning()
	if zoning == nil {
		return readable
	}
	for _, zone := range zoning.Places { // the zones of all views that are updated
		readable[zone.View.Name] = true
	}
	for _, zone := range zoning.Places {
		if unreadableSince, _ := p.zones.Trouble(zone); unreadableSince != "" {
			readable[zone.View.Name] = false
		}
	}
	return readable
}
