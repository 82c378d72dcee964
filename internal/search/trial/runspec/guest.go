package runspec

import (
	"cmp"
	"debug/elf"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"rift/harness"
	"rift/harness/custom"
	"rift/harness/history"
	"rift/harness/sim/native"
	"rift/internal/systemfile"
)

// A Guest is a Spec for the harness inside a simulation of unmodified programs. Every byte of it
// may affect the run. So it has nothing that tells one run of a test from another, and its paths do
// not depend on where the user's files are.
type Guest struct {
	Test    history.Test
	Plan    history.Plan
	Program string
	File    *systemfile.File  // nil for a built-in system
	Images  map[string]string // see custom.System.Images
	// ClientImage is the digest of the image in which the harness runs, for its client's sake.
	ClientImage string `json:",omitempty"`
	// LoadsFirst means that the rest of the test comes before the set-up; see [Guest.Split].
	LoadsFirst bool `json:",omitempty"`
	// Creates means that there is no test to run, and that the node's program creates its data.
	Creates bool `json:",omitempty"`
}

// Where a simulation has the user's files.
const (
	guestHome     = "/rift/system"
	guestPrograms = "/rift/programs"
)

// A Placement says where a simulation shows files of this machine.
type Placement struct {
	Binds []native.Bind
	Paths history.GuestPaths
}

// Guest returns the spec for a simulation, and where that must show files of this machine.
func (s Spec) Guest() (g Guest, _ Placement, err error) {
	s.Unkept = true // the harness generates the operations itself
	g = Guest{Test: WithIdentity(s.Test, history.Test{}), Plan: s.Plan()}
	var p placer
	var earlier history.GuestPaths
	if s.Origin.Files.Exact && s.Origin.Paths != nil {
		earlier = *s.Origin.Paths
	}
	c, ok := s.System.(*custom.System)
	if !ok {
		if s.Program != "" {
			g.Program, err = p.program(s.Program, s.Test.System, earlier.Program)
		}
		versions, failed := p.versions(&g, s.Test, earlier.Versions)
		return g, Placement{p.binds, history.GuestPaths{Program: g.Program, Versions: versions}}, cmp.Or(err, failed)
	}
	f := c.File()
	if f.Path, err = filepath.Abs(f.Path); err != nil {
		return g, Placement{}, err
	}
	files, dirs := inputsOf(f)
	home := filepath.Dir(f.Path)
	p.showHome(home, commonParent(home, slices.Concat(files, dirs)), files)
	paths := history.GuestPaths{SystemFile: cmp.Or(earlier.SystemFile, p.inHome(f.Path))}
	if paths.SystemFile != p.inHome(f.Path) {
		p.binds = append(p.binds, native.Bind{From: home, To: filepath.Dir(paths.SystemFile), Checkout: true})
	}
	if paths.Commands, err = p.commands(&f, s, earlier.Commands); err == nil {
		paths.Versions, err = p.versions(&g, s.Test, earlier.Versions)
	}
	f.Path, f.Warnings, f.Upgrade = paths.SystemFile, nil, ""
	g.File, g.Images, g.ClientImage, f.Client.InImage = &f, c.Images(), c.ClientImage(), false
	return g, Placement{p.binds, paths}, err
}

// Creation returns the spec for a simulation that runs only the system file's create script, if the
// test can start from the disk which that leaves. It has nothing else of the test, so that all
// seeds of a day share the disk. The node must have an image, whose digest covers all that the
// script reads.
func (g Guest) Creation() (c Guest, ok bool) {
	if g.File == nil || len(g.File.Roles) != 1 || g.Test.Nodes+g.Test.Spares != 1 || g.Test.UpgradeFrom != "" {
		return c, false
	}
	f, role := *g.File, g.File.Roles[0]
	// Only a written plan has faults in a first start with its own commands.
	atStart := g.Test.Plan != "" && slices.ContainsFunc(g.Plan.Faults, func(f history.PlannedFault) bool { return f.Trigger.AtStart() })
	if role.Create == "" || g.Images[role.ImageName()] == "" || atStart {
		return c, false
	}
	t := history.Test{System: g.Test.System, Cluster: history.Simulated, Nodes: 1, Options: role.CreateOptions(g.Test.Options)}
	t.Date = g.Test.Date.Truncate(24 * time.Hour) // the script may issue certificates
	role.Run, role.First = systemfile.Command{Script: role.Create}, systemfile.Command{}
	f.Roles = []systemfile.Role{role}
	return Guest{Test: t, File: &f, Images: g.Images, Creates: true}, true
}

// WithIdentity returns a test with the fields of another that describe one particular run.
func WithIdentity(t, of history.Test) history.Test {
	t.Name, t.SystemFile, t.Program, t.Command, t.Replay = of.Name, of.SystemFile, of.Program, of.Command, of.Replay
	t.CommandIsUnshrunk = of.CommandIsUnshrunk
	t.Upgrade, t.UpgradeFrom, t.Versions, t.Written = of.Upgrade, of.UpgradeFrom, of.Versions, of.Written
	if t.Started, t.Version, t.Go = of.Started, of.Version, of.Go; of.Started == (time.Time{}) {
		t.Subject, t.Launches = nil, nil
	}
	return t
}

// keptPrefix matches what keptPath puts before a program's name.
var keptPrefix = regexp.MustCompile(`^[0-9a-f]{12}-`)

// A placer decides where a simulation has files of this machine.
type placer struct {
	root  string // is shown at guestHome; may be empty
	binds []native.Bind
}

// showHome shows the directory of a system file, and its parent with all inputs.
func (p *placer) showHome(home, root string, inputs []string) {
	if p.binds = append(p.binds, native.Bind{From: home, To: home, Checkout: true}); root != "/" {
		p.root, p.binds = root, append(p.binds, native.Bind{From: root, To: guestHome, Checkout: true})
	}
	for _, path := range inputs { // a copy of them must look the same
		p.binds = append(p.binds, native.Bind{From: path, To: p.inHome(path)})
	}
}

func (p *placer) inHome(path string) string {
	if rest, ok := strings.CutPrefix(path, p.root+"/"); ok && p.root != "" {
		return filepath.Join(guestHome, rest)
	}
	return path
}

// commands changes the files in the commands of a system to their paths in the simulation, and
// returns these as for [history.GuestPaths].
func (p *placer) commands(f *systemfile.File, s Spec, earlier []string) (paths []string, err error) {
	programs, words := programsOf(f), wordsOf(f)
	if paths = make([]string, len(words)); len(earlier) != len(words) {
		earlier = paths
	}
	for i, word := range words {
		name := keptPrefix.ReplaceAllString(filepath.Base(*word), "")
		if *word == absolute(s.Program) {
			name = f.Name
		}
		switch isInterpreter := i == len(f.Roles); {
		case slices.Contains(programs, word):
			if *word, err = p.program(*word, name, earlier[i]); err != nil {
				return nil, err
			}
		case !isInterpreter:
			continue
		case earlier[i] != "" && s.Origin.hasFiles():
			*word = earlier[i]
		}
		paths[i] = *word
	}
	return paths, nil
}

// program returns the path of a program in the simulation. One that needs no other files gets the
// given name. If an earlier run has had it at a path, it is there again.
func (p *placer) program(path, name, earlier string) (string, error) {
	to, err := p.place(path, name)
	if err != nil || earlier == "" || earlier == to {
		return to, err
	}
	p.binds = append(p.binds, native.Bind{From: absolute(path), To: earlier})
	return earlier, nil
}

func (p *placer) place(path, name string) (string, error) {
	path, err := filepath.Abs(path)
	if err != nil {
		return "", err
	}
	to := p.inHome(path)
	if IsStatic(path) {
		to = filepath.Join(guestPrograms, name)
		if slices.ContainsFunc(p.binds, func(b native.Bind) bool { return b.To == to && b.From != path }) {
			to = path
		}
	}
	if to == path { // it may be in a temporary directory, with the rest of its package
		dir := filepath.Dir(path)
		dir = cmp.Or(strings.TrimSuffix(dir, "/usr/bin"), dir)
		p.binds = append(p.binds, native.Bind{From: dir, To: dir})
	}
	if !isInstalled(path, p.root) {
		p.binds = append(p.binds, native.Bind{From: path, To: to})
	} else if to != path {
		return path, nil
	}
	return to, nil
}

// IsStatic reports whether a file is a program that needs no dynamic loader.
func IsStatic(path string) bool {
	file, err := os.Open(path)
	if err != nil {
		return false
	}
	defer file.Close()
	f, err := elf.NewFile(file)
	return err == nil && !slices.ContainsFunc(f.Progs, func(p *elf.Prog) bool { return p.Type == elf.PT_INTERP })
}

// Spec returns the parts of a Spec that the harness needs.
func (g Guest) Spec() (s Spec, err error) {
	s = Spec{Test: g.Test, Program: g.Program}
	if s.Workload, err = FindWorkload(g.Test.Workload); err != nil && !g.Creates {
		return s, err
	}
	if g.File == nil {
		s.System, err = FindSystem(g.Test.System, g.Program)
	} else if s.System, err = custom.New(*g.File); err == nil {
		s.System.(*custom.System).UseImages(g.Images)
	}
	if err != nil {
		return s, err
	}
	return s, harness.Learn(s.System, g.Test)
}
