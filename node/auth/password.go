package auth

import (
	"cmp"
	"fmt"

	"golang.org/x/crypto/bcrypt"
)

// maxPassword is the longest password that bcrypt takes notice of, in bytes.
const maxPassword = 72

// HashPassword returns what is kept of a password: its bcrypt hash, which takes tens of
// milliseconds on purpose. It is computed before the change is logged, since it is salted at
// random. A cost of 0 is bcrypt's default; each more takes twice as long.
func HashPassword(password string, cost int) ([]byte, error) {
	if len(password) < 1 || len(password) > maxPassword {
		return nil, fmt.Errorf("password: %d bytes; 1 to %d are allowed", len(password), maxPassword)
	}
	hash, err := bcrypt.GenerateFromPassword([]byte(password), cmp.Or(cost, bcrypt.DefaultCost))
	if err != nil {
		return nil, fmt.Errorf("password: %w", err)
	}
	return hash, nil
}

// errPassword does not say which of the two is wrong.
var errPassword = refuse(Unauthenticated, "the user or the password is wrong")

// Login checks a user's password. It takes as long as HashPassword: never call it where others
// wait.
func (p *Policy) Login(user, password string) *Refusal {
	if !p.On() {
		return refuse(Unfit, "authentication is off: nobody needs a token")
	}
	u, exists := p.Users[user]
	hash := u.Hash
	for _, other := range p.Users {
		if !exists {
			hash = other.Hash // compared in vain, so that the answer takes as long
			break
		}
	}
	err := bcrypt.CompareHashAndPassword(hash, []byte(password))
	if !exists || err != nil {
		return errPassword
	}
	return nil
}
