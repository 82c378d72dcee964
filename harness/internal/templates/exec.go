package templates

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"rift/harness/custom/process"
	"rift/harness/history"
	"rift/harness/internal/host"
)

const shell = "/bin/sh"

// What Antithesis gives every container, besides the variable of the SDKs' output file.
const (
	outputDirVariable  = "ANTITHESIS_OUTPUT_DIR"
	stopFaultsVariable = "ANTITHESIS_STOP_FAULTS"

	stopFaultsPath = "/rift-stop-faults"
	pausesFile     = "pauses" // in the output directory; each line is a number of seconds
	stopFaults     = "#!" + shell + "\necho \"$1\" >>\"${" + outputDirVariable + ":-" + host.SDKDir + "}/" + pausesFile + "\"\n"
)

// NodeEnv returns the variables of a node whose image may have templates. Scripts append to
// sdk.jsonl in the output directory, so the SDK of the node's program gets another file.
func NodeEnv() map[string]string {
	return map[string]string{outputDirVariable: host.SDKDir, stopFaultsVariable: stopFaultsPath, host.AssertionsVariable: host.SDKDir + "/node.jsonl"}
}

// NodeFiles returns the text files of such a node, by their paths.
func NodeFiles() map[string]string { return map[string]string{stopFaultsPath: stopFaults} }

// wrapper runs the command $0. It notes its process group in the file $1, and prints the exit code
// as its last line, so that no kind of cluster has to report one.
const wrapper = `echo $$ >"$1"; "$0" 2>&1 </dev/null; printf '\n%d' $?; : >"$1"`

// errStopped is the error of a command that was still running when its time was over.
var errStopped = errors.New("it was still running, and Rift stopped it")

// perform runs a command as an operation of a process. It returns false unless the command has
// exited by itself; the process must then not be used again.
func (s *Script) perform(ctx context.Context, process int, c command) (result history.CommandResult, exited bool) {
	op := s.Record(history.Op{Process: process, Type: history.Invoke, F: c.name(), Node: c.node})
	output, err := s.execute(ctx, c, op.Index)
	last := bytes.LastIndexByte(output, '\n')
	code, noCode := strconv.Atoi(string(output[last+1:]))
	if exited = noCode == nil && last >= 0 && err == nil; exited {
		output = output[:last]
	}
	s.log(op, output)
	switch result = (history.CommandResult{Exit: code, Output: tail(output)}); {
	case !exited && ctx.Err() != nil:
		op.Type, op.Error = history.Info, errStopped.Error()
	case !exited:
		op.Type, op.Error = history.Info, fmt.Sprint("it did not exit: ", err)
	case code == 0:
		op.Type = history.OK
	default:
		op.Type, op.Error = history.Fail, fmt.Sprint("exit code ", code)
		op.Value, _ = json.Marshal(result) // of a number and a string
	}
	s.Record(op)
	return result, exited
}

// execute runs the wrapper of a command. Each gets its own file for assertions, since the SDKs
// truncate it.
func (s *Script) execute(ctx context.Context, c command, index int) ([]byte, error) {
	dir := host.SDKDir
	if c.node == "" {
		dir = s.sdk
	}
	own := filepath.Join(dir, fmt.Sprintf("%07d", index))
	args, env := []string{shell, "-c", wrapper, c.path, own + ".pid"}, []string{host.AssertionsVariable + "=" + own + ".jsonl"}
	if c.node == "" {
		env = append(env, outputDirVariable+"="+dir, stopFaultsVariable+"="+filepath.Join(dir, filepath.Base(stopFaultsPath)))
		output, _, err := process.Command{Args: args, Dir: s.home, Env: append(env, s.env...)}.Run(ctx)
		return output, errors.Join(err, s.keepAssertions(filepath.Base(own)+"."), os.RemoveAll(own+".pid"))
	}
	output, err := s.Exec(ctx, c.node, args, env)
	if err != nil && s.Test.Cluster != history.Simulated { // Docker leaves the process running
		const killTime = 10 * time.Second
		killing, cancel := context.WithTimeout(context.WithoutCancel(ctx), killTime)
		defer cancel()
		_, _ = s.Exec(killing, c.node, []string{shell, "-c", `read -r id <"$0" && kill -s KILL -- "-$id"`, own + ".pid"}, nil)
	}
	return output, err
}

// localNode is the name under which the assertions of commands beside the clients are stored.
const localNode = "commands"

// keepAssertions moves the files of assertions with a prefix from the commands' directory to their
// place in the run directory.
func (s *Script) keepAssertions(prefix string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	entries, err := os.ReadDir(s.sdk)
	for _, e := range entries {
		if strings.HasPrefix(e.Name(), prefix) && filepath.Ext(e.Name()) == ".jsonl" {
			err = errors.Join(err, host.MoveAssertions(filepath.Join(s.sdk, e.Name()), s.Dir, localNode, s.secrets))
		}
	}
	return err
}

// tail returns the last lines of an output, which are enough to recognize a stack trace.
func tail(output []byte) string {
	const maxLines, maxBytes = 100, 8 << 10
	lines := strings.Split(strings.TrimSpace(string(output[max(0, len(output)-maxBytes):])), "\n")
	return strings.ToValidUTF8(strings.Join(lines[max(0, len(lines)-maxLines):], "\n"), "?")
}

// log appends the end of a command's output to its file in the run directory.
func (s *Script) log(op history.Op, output []byte) {
	const maxBytes = 64 << 10
	f, err := s.secrets.Append(filepath.Join(s.output, op.F+".log"))
	if err != nil { // the history has what matters of it
		return
	}
	defer f.Close()
	fmt.Fprintf(f, "--- operation %d, from %.3f s\n%s", op.Index, op.Time.Seconds(), output[max(0, len(output)-maxBytes):])
}
