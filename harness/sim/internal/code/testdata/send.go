// Send is a Go program with one place at which a thread can be held.
package main

var queue = make(chan int, 1)

func main() { queue <- 1 }
