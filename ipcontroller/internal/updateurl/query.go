package updateurl

import (
	"net/url"
	"slices"
	"strings"
)

// query is a URL whose parameters can be edited. Unlike url.Values, it keeps their order and spelling, and the placeholders.
type query struct {
	base       string
	parameters []string // each NAME=VALUE, or only a value
}

func parseQuery(text string) query {
	base, rest, found := strings.Cut(text, "?")
	if !found {
		return query{base: base}
	}
	return query{base, strings.Split(rest, "&")}
}

// String returns the URL.
func (q query) String() string {
	if len(q.parameters) == 0 {
		return q.base
	}
	return q.base + "?" + strings.Join(q.parameters, "&")
}

// index returns the position of the first parameter with one of these names, or -1.
func (q query) index(names ...string) int {
	return slices.IndexFunc(q.parameters, func(p string) bool {
		name, _, hasValue := strings.Cut(p, "=")
		return hasValue && slices.Contains(names, name)
	})
}

// with sets a parameter.
func (q query) with(name, value string) query {
	q.parameters = slices.Clone(q.parameters)
	if i := q.index(name); i >= 0 {
		q.parameters[i] = name + "=" + value
	} else {
		q.parameters = append(q.parameters, name+"="+value)
	}
	return q
}

// without removes the values with a placeholder, as in ipv6={ipv6}/56, also from a list, as in myip={ipv4},{ipv6}. A value that has both
// placeholders stays.
func (q query) without(placeholder string) query {
	var kept []string
	for _, p := range q.parameters {
		start := strings.Index(p, "=") + 1
		items := slices.DeleteFunc(strings.Split(p[start:], ","), func(item string) bool {
			return strings.Contains(item, placeholder) && (!strings.Contains(item, placeholder4) || !strings.Contains(item, placeholder6))
		})
		if len(items) > 0 {
			kept = append(kept, p[:start]+strings.Join(items, ","))
		}
	}
	return query{q.base, kept}
}

// keeping tells the service to leave the record of a family as it is, unless the user has given that family a value.
func (q query) keeping(p parameter) query {
	if p.keep == "" || q.index(p.names...) >= 0 {
		return q
	}
	return q.with(p.names[0], p.keep)
}

// adapt moves the IPv6 address and the password of a URL to where the service reads them.
func (s service) adapt(text, password string) string {
	q := parseQuery(text)
	if i := q.index(s.ipv4.names...); i >= 0 && len(s.ipv6.names) > 0 && q.index(s.ipv6.names...) < 0 {
		_, list, _ := strings.Cut(q.parameters[i], "=")
		if slices.Contains(strings.Split(list, ","), placeholder6) {
			q = q.without(placeholder6).with(s.ipv6.names[0], placeholder6)
		}
	}
	if s.password != "" && password != "" && q.index(s.password) < 0 {
		q = q.with(s.password, url.QueryEscape(password))
	}
	return q.String()
}

// hosts returns the names that the URL updates, if its service takes a list of them.
func (t template) hosts() []string {
	q := parseQuery(t.url)
	i := q.index(t.service.hostList)
	if i < 0 || t.service.hostList == "" {
		return nil
	}
	_, list, _ := strings.Cut(q.parameters[i], "=")
	return strings.Split(strings.NewReplacer("%2C", ",", "%2c", ",").Replace(list), ",")
}
