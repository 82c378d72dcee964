// Package idle checks pooled connections before they are used again.
package idle
