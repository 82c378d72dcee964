module rift/harness/rifttest

go 1.22
