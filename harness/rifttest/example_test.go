package rifttest_test

import (
	"fmt"
	"time"

	"rift/harness/rifttest"
)

// In these examples, t stands for the *testing.T of a test.

func ExampleSystem_Soak() {
	rifttest.Load(t, "kv.yaml").Soak(t, 3*time.Minute, "--known=known.txt")
}

// Rift's own store has bugs that a flag enables.
func ExampleSystem_Seed() {
	for _, f := range rifttest.Load(t, "node").Seed(t, 1, "--bug=lost-ack", "--nodes=3", "--time=10s") {
		fmt.Println(f.Symptoms, "failed the test:", t.Failed())
	}
	// Output: [set (lost)] failed the test: true
}

func ExampleRegress() {
	found := rifttest.Regress(t, "testdata/healthy.json")
	fmt.Println(len(found), "findings")
	// Output: 0 findings
}
