package systemfile

import (
	"fmt"
	"regexp"
	"slices"

	"github.com/agnivade/levenshtein"
)

// misspelt adds a warning for each variable in a script that is nearly one of Rift's. It is no
// mistake: the image may have a variable of that name.
func (r *reader) misspelt(f *File) {
	for i := range f.Roles {
		role := &f.Roles[i]
		at := ""
		if role.Name != "" && r.given("roles") {
			at = "roles." + role.Name
		}
		known := f.names(role)
		r.checkScript(f, join(at, "run"), role.Run, known)
		r.checkScript(f, join(at, "first"), role.First, known)
		r.checkScript(f, join(at, "ready"), role.Ready, known)
		if role.Name != f.Clients {
			continue
		}
		r.checkScript(f, "init", f.Init, known)
		r.checkScript(f, "setup", f.Setup, known)
		for _, fault := range f.Faults {
			for name, c := range map[string]Command{"inject": fault.Inject, "heal": fault.Heal, "prove": fault.Prove} {
				r.checkScript(f, join(join("faults", fault.Name), name), c, known)
			}
		}
	}
	slices.Sort(f.Warnings)
	f.Warnings = slices.Compact(f.Warnings)
}

// shellVariable matches $NAME and ${NAME}, and not what has a default.
var shellVariable = regexp.MustCompile(`\$(?:([A-Z][A-Z0-9_]+)\b|\{([A-Z][A-Z0-9_]+)\})`)

func (r *reader) checkScript(f *File, field string, c Command, known []string) {
	for _, found := range shellVariable.FindAllStringSubmatch(c.Script, -1) {
		name := found[1] + found[2]
		set := regexp.MustCompile(`(^|[^${A-Z0-9_])` + name + `\b`) // by the script itself
		if slices.Contains(known, name) || set.MatchString(c.Script) {
			continue
		}
		for _, k := range known {
			if len(k) > 2 && levenshtein.ComputeDistance(name, k) == 1 {
				text := fmt.Sprintf("%s given, which Rift does not set; did you mean $%s?", found[0], k)
				f.Warnings = append(f.Warnings, Mistake{r.path, r.line(field), field, text}.String())
				break
			}
		}
	}
}
