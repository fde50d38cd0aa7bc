package zones

// Ready returns why the zones of the views are unknown, or nil.
func (z *Lister) Ready() error {
	if z.Found == nil {
		return nil
	}
	_, err := z.Found()
	return err
}

// Readable reports for each view that has zones whether all of them could be read at the last attempt. It sends no request.
func (z *Lister) Readable() map[string]bool {
	readable := map[string]bool{}
	zoning := z.Zoning()
	if zoning == nil {
		return readable
	}
	for _, zone := range zoning.Places { // the zones of all views that are updated
		readable[zone.View.Name] = true
	}
	for _, zone := range zoning.Places {
		if unreadableSince, _ := z.Trouble(zone); unreadableSince != "" {
			readable[zone.View.Name] = false
		}
	}
	return readable
}

// HasUnused reports whether a view has a zone that is not updated now, for example because it cannot be read.
func (z *Zoning) HasUnused() bool { return len(z.Places) < len(z.Of) }
