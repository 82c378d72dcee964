// Package kube runs nodes as pods in a namespace of a Kubernetes cluster. What Kubernetes calls a
// node is a machine here.
//
// All objects of a run belong to one Job, whose deadline the harness keeps moving: see lease. A
// DaemonSet has an agent on each machine, through which faults and clients reach the pods.
// Kubernetes starts and restarts the nodes, and Hosts follows what it does.
//
// Read Hosts.Prepare first, then Hosts.update.
package kube
