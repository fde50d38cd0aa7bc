package corefile

import (
	"crypto/md5" // CoreDNS before 1.9.1 reports it
	"crypto/sha512"
	"encoding/hex"
	"encoding/json"
	"errors"

	"github.com/coredns/caddy/caddyfile"
)

// Hash returns the hash that CoreDNS of version v reports for this Corefile, in the metric
// coredns_reload_version_info{hash=algorithm,value=sum} and in the log line "Running configuration". It includes the
// line number of every word, the paths of imported files, and the values of variables. It returns an error if some of
// these were unknown to Parse.
//
// CoreDNS has the metric since 1.7.0, and only after the first reload. After a failed reload, it has the hash of the
// rejected file, so an equal hash does not prove success.
func (f *File) Hash(v Version) (algorithm, sum string, err error) {
	if !f.known {
		return "", "", errors.New("the hash depends on unknown imported files or variables")
	}

	blocks := make([]caddyfile.ServerBlock, len(f.blocks))
	for i, b := range f.blocks {
		blocks[i] = caddyfile.ServerBlock{Keys: b.keys, Tokens: map[string][]caddyfile.Token{}}
		for _, d := range b.directives {
			for _, t := range d.tokens {
				blocks[i].Tokens[d.name] = append(blocks[i].Tokens[d.name], caddyfile.Token{File: t.file, Line: t.line, Text: t.text})
			}
		}
	}
	if len(blocks) == 0 {
		blocks = nil // as in CoreDNS's parser
	}

	data, err := json.Marshal(blocks)
	if err != nil {
		return "", "", err
	}
	firstWithSHA512 := Version{1, 9, 1}
	if v.Known() && !v.AtLeast(firstWithSHA512) {
		digest := md5.Sum(data)
		return "md5", hex.EncodeToString(digest[:]), nil
	}
	digest := sha512.Sum512(data)
	return "sha512", hex.EncodeToString(digest[:]), nil
}
