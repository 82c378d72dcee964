// Package manual holds the tests that run the manual's commands as a reader would: pasted into a
// shell, in order, in a scratch directory for each page. `make test` runs the README and
// docs/start. With RIFT_FULL=1 the other pages run too, and so do commands that compile or soak.
//
// A page is read as follows.
//
//   - An indented block, or a fenced one in the language sh, has commands. If they begin with "$ ",
//     the other lines are their output, and "..." stands for any lines or for the rest of a line.
//   - A command must exit with the code of the verdict that is shown, or with the one that its
//     comment names ("# exits with 1"), or else with 0. A command whose exit code is a verdict must
//     state it in one of those ways.
//   - Each command runs to its end. A soak that would take hours gets only its first runs.
//   - Numbers in the output may differ on real nodes, and for the store in Python, whose timing
//     depends on the interpreter.
//   - A YAML or Go block that begins with a comment such as "# kv.yaml" is saved under that name. A
//     diff block is applied to the file that its "--- NAME" line names.
//   - A block after the comment "<!-- not run: REASON -->" is left out. That is for a synopsis, or
//     for commands that need a special machine.
//   - A command within a sentence is not run. A test in cmd/riftcmd checks that its flags exist.
//
// What a page assumes, such as a running cluster, is listed in given_test.go.
//
// `make manual` regenerates the output that the README and docs/start show (-update), and the
// pictures in docs/images (-pictures).
package manual
