// Package sandbox starts processes that can read this machine's files, but cannot change them.
//
// A sandbox has a root directory in which every file of the machine is at its usual path. Changes
// go to memory, and last until the sandbox is closed. Only the directories that the caller mounts
// lead to the machine's disk. The processes lack the capabilities to undo this.
//
// A sandbox guards against careless programs. It does not stop an attacker.
package sandbox
