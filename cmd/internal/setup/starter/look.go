package starter

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"rift/internal/base/lists"
	"rift/internal/systemfile"
)

// composeFiles are the names under which Docker Compose finds its file.
var composeFiles = []string{"compose.yaml", "compose.yml", "docker-compose.yaml", "docker-compose.yml"}

// Look proposes a plan based on what is in dir: a Compose file, a Go program, a Dockerfile or an
// executable. If it finds none, the plan's Field is empty.
func Look(dir string) Plan {
	p := Plan{Name: dirName(dir), Calls: draftCalls(dir), Subdirectory: subdirectory(dir)}
	p.Client = p.usualClient()
	if info, err := os.Stat(filepath.Join(dir, ".github")); err == nil && info.IsDir() {
		p.Workflow = !isFile(filepath.Join(dir, p.atTop(workflowFile)))
	}
	compose, all := composeFile(dir)
	main, program := goProgram(dir)
	own := program != "" || isFile(filepath.Join(dir, "Dockerfile"))
	// A file that builds nothing and has no known store has only sidecars.
	if compose != "" && (!own || len(all) == 0 || slices.ContainsFunc(all, func(s systemfile.Service) bool { return s.Built || s.Client != "" })) {
		if p.Field, p.Value = "compose", compose; len(all) > 0 {
			p.serve(all)
		}
		return p
	}
	if program != "" {
		p.Field, p.Value, p.Name = "program", "./"+program, program
		p.Build = "go build -o " + program + " " + main
		p.guessArguments(filepath.Join(dir, main))
		return p
	}
	if text, err := os.ReadFile(filepath.Join(dir, "Dockerfile")); err == nil {
		p.Field, p.Value, p.Port = "dockerfile", ".", 8080
		if m := exposed.FindSubmatch(text); m != nil {
			p.Port, _ = strconv.Atoi(string(m[1]))
		}
		return p
	}
	if name := onlyProgram(dir); name != "" {
		p.Field, p.Value, p.Port = "program", "./"+name, 8080
	}
	return p
}

// composeFile returns the name of a directory's Compose file, if any, and its services as far as it
// can be read.
func composeFile(dir string) (name string, all []systemfile.Service) {
	for _, name := range composeFiles {
		if isFile(filepath.Join(dir, name)) {
			all, _ = systemfile.Services(filepath.Join(dir, name)) // a run reports its errors
			return name, all
		}
	}
	return "", nil
}

// Choice describes what a plan tests, and the flags that would select the other candidates in dir.
func (p Plan) Choice(dir string) string {
	chosen := "the " + p.Field + " " + p.Value
	var others []string
	compose, _ := composeFile(dir)
	if p.Field == "compose" {
		chosen = p.Value
		all, _ := systemfile.Services(filepath.Join(dir, p.Value)) // a run reports its errors
		for _, s := range all {
			if len(all) == 1 || s.Name == p.Service || slices.Contains(s.Nodes, p.Service) {
				chosen = "the service " + s.Name + " of " + p.Value
			} else {
				others = append(others, "--service "+s.Name)
			}
		}
	} else if compose != "" {
		others = append(others, "--compose "+compose)
	}
	if _, name := goProgram(dir); name != "" && p.Field != "program" {
		others = append(others, "--program ./"+name)
	}
	if isFile(filepath.Join(dir, "Dockerfile")) && p.Field != "dockerfile" {
		others = append(others, "--dockerfile .")
	}
	choice := "Testing " + chosen + " with the " + p.Client + " client."
	if len(others) > 0 {
		choice += " If that is not what you want to test, delete the new files and rerun with one of: " + strings.Join(others, ", ")
	}
	return choice
}

// serve selects the service that the plan names, or else the most likely one.
func (p *Plan) serve(all []systemfile.Service) {
	i := max(slices.IndexFunc(all, func(s systemfile.Service) bool { return s.Name == p.Service || slices.Contains(s.Nodes, p.Service) }), 0)
	p.Service, p.Port, p.Client = all[i].Name, 8080, p.usualClient()
	if len(all) == 1 {
		p.Service = ""
	}
	if len(all[i].Ports) > 0 {
		p.Port = int(all[i].Ports[0])
	}
	if all[i].Client != "" {
		p.Speak(all[i].Client)
	}
	p.Database = database(all)
}

// database returns the service that takes queries, preferably in SQL.
func database(all []systemfile.Service) systemfile.Service {
	for _, protocol := range []string{"postgres", "mysql", "redis"} {
		if i := slices.IndexFunc(all, func(s systemfile.Service) bool { return s.Client == protocol }); i >= 0 {
			return all[i]
		}
	}
	return systemfile.Service{}
}

// PreferOwnService makes a plan that would test a stock database test the application beside it,
// if the Compose file builds that.
func (p *Plan) PreferOwnService(dir string) {
	if p.Database.Name == "" {
		return
	}
	all, _ := systemfile.Services(filepath.Join(dir, p.Value)) // it was read before
	own := slices.IndexFunc(all, func(s systemfile.Service) bool { return s.Built && s.Client == "" && len(s.Ports) > 0 })
	if own > 0 && !all[0].Built {
		p.Service = all[own].Name
		p.serve(all)
		p.Speak(ownOperations)
	}
}

// Application returns the arguments of a rift init that tests the application in a Compose file
// with a database. It returns nil if there is none, or if the plan tests it already.
func (p Plan) Application(dir string) (args []string) {
	if p.Database.Name == "" || p.Client == ownOperations {
		return nil
	}
	all, _ := systemfile.Services(filepath.Join(dir, p.Value)) // it was read before
	all = slices.DeleteFunc(all, func(s systemfile.Service) bool { return s.Client != "" || len(s.Ports) == 0 })
	if len(all) == 0 {
		return nil
	}
	service := all[max(slices.IndexFunc(all, func(s systemfile.Service) bool { return s.Built }), 0)]
	if args = []string{"init"}; dir != "." {
		args = append(args, dir)
	}
	return append(args, "--compose", p.Value, "--service", service.Name, "--client", ownOperations, "--name", p.Name+"-app")
}

func serviceNames(all []systemfile.Service) []string {
	return lists.Map(all, func(s systemfile.Service) string { return s.Name })
}

// exposed matches the first port that a Dockerfile names.
var exposed = regexp.MustCompile(`(?mi)^\s*EXPOSE\s+(\d{1,5})\b`)

// dirName derives a valid system name from the name of a directory.
func dirName(dir string) string {
	if absolute, err := filepath.Abs(dir); err == nil {
		dir = absolute
	}
	name := systemfile.NameFor(filepath.Base(dir))
	if name == "compose" || name == "docker-compose" {
		return "store" // with .yaml, it would be a file of Docker Compose
	}
	return name
}

func isFile(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.Mode().IsRegular()
}

// goProgram finds a Go program in dir, and returns its package and its name.
func goProgram(dir string) (pkg, name string) {
	below, _ := filepath.Glob(filepath.Join(dir, "cmd", "*"))
	isServer := func(at string) bool { return strings.Contains(filepath.Base(at), "server") }
	for _, at := range slices.Concat([]string{dir}, lists.Filter(below, isServer), below) {
		if !isGoMain(at) {
			continue
		}
		within, err := filepath.Rel(dir, at)
		if err != nil {
			continue
		}
		if within == "." {
			return ".", dirName(dir)
		}
		return "./" + filepath.ToSlash(within), dirName(at)
	}
	return "", ""
}

var packageMain = regexp.MustCompile(`(?m)^package main\b`)

// isGoMain reports whether dir contains a main package.
func isGoMain(dir string) bool {
	files, _ := filepath.Glob(filepath.Join(dir, "*.go"))
	return slices.ContainsFunc(files, func(file string) bool {
		text, err := os.ReadFile(file)
		return err == nil && !strings.HasSuffix(file, "_test.go") && packageMain.Match(text)
	})
}

// onlyProgram returns the name of the executable in dir, if there is exactly one.
func onlyProgram(dir string) (name string) {
	entries, _ := os.ReadDir(dir)
	for _, e := range entries {
		info, err := e.Info()
		if err != nil || !info.Mode().IsRegular() || info.Mode()&0o111 == 0 {
			continue
		}
		if name != "" {
			return ""
		}
		name = e.Name()
	}
	return name
}
