package config

import (
	"errors"
	"fmt"
)

// TLS says where a node's certificates and keys are, all in PEM. The zero value has it encrypt
// nothing. A node that has a certificate encrypts all that it says: a cluster does so as a whole,
// or not at all.
type TLS struct {
	Cert, Key string // what the node shows to clients
	// clients must show a certificate that one of these CAs has signed; "": they need none
	ClientCA string
	// What the node shows to other nodes; "": Cert and Key.
	PeerCert, PeerKey string
	PeerCA            string // other nodes must show a certificate that one of these CAs has signed
}

// Problems are the files that are missing.
func (t *TLS) Problems() []error {
	if *t == (TLS{}) {
		return nil
	}
	var all []error
	for _, f := range []struct{ flag, path, why string }{
		{"cert-file", t.Cert, "encryption needs the node's certificate"},
		{"key-file", t.Key, "encryption needs the key of the node's certificate"},
		{"peer-ca-file", t.PeerCA, "encryption needs the CA that signs the certificates of the cluster's nodes"},
	} {
		if f.path == "" {
			all = append(all, fmt.Errorf("%s: missing; %s", f.flag, f.why))
		}
	}
	if (t.PeerCert == "") != (t.PeerKey == "") {
		all = append(all, errors.New("peer-cert-file, peer-key-file: only one of them is given"))
	}
	return all
}
