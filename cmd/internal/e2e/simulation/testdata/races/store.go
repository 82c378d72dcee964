// Command store is store.c in Go, with the mistakes none, gap, late-apply and unlocked.
package main

import (
	"io"
	"log"
	"net/http"
	"os"
	"strings"
	"sync"
)

var mistake = os.Args[1]

type store struct {
	mu     sync.Mutex
	values map[string]*string
}

// cell returns where the value of a key is stored.
func (s *store) cell(key string) *string {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.values[key] == nil {
		s.values[key] = new(string)
	}
	return s.values[key]
}

func (s *store) get(key string) string {
	value := s.cell(key)
	s.mu.Lock()
	defer s.mu.Unlock()
	return *value
}

func (s *store) put(key, value string) {
	cell := s.cell(key)
	s.mu.Lock()
	*cell = value
	s.mu.Unlock()
}

func (s *store) swap(key, old, value string) bool {
	cell := s.cell(key)
	if mistake != "unlocked" {
		s.mu.Lock()
		defer s.mu.Unlock()
	}
	if *cell != old {
		return false
	}
	if mistake == "gap" {
		s.mu.Unlock()
		s.mu.Lock()
	}
	*cell = value
	return true
}

func (s *store) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body)
	old, value, _ := strings.Cut(string(body), " ")
	switch key := r.URL.Path; {
	case r.Method == http.MethodGet:
		if value = s.get(key); value == "" {
			w.WriteHeader(http.StatusNotFound)
		}
		_, _ = io.WriteString(w, value)
	case r.Method == http.MethodPut && mistake == "late-apply":
		go s.put(key, string(body))
	case r.Method == http.MethodPut:
		s.put(key, string(body))
	case !s.swap(key, old, value):
		w.WriteHeader(http.StatusPreconditionFailed)
	}
}

func main() { log.Fatal(http.ListenAndServe(":8080", &store{values: make(map[string]*string)})) }
