package riftcmd

// A storeBug is a bug of testdata/fixes/store.c, with a test that shows it and attempts to fix it.
type storeBug struct {
	name         string
	plan         string
	flags        string // of rift sim
	wrong, right []string
}

var storeBugs = []storeBug{
	{
		name: "unsynced-journal", plan: "at 300ms power one loss=all for 20ms",
		flags: "-w durability --time 500ms --holds none",
		wrong: []string{"sync-after-response", "sync-in-fours"},
		right: []string{"sync-each", "dsync-journal"},
	},
	{
		name: "unsynced-checkpoint", plan: "at 500ms optional before any nth 10 during serving latest 1s power one loss=all for 20ms",
		flags: "-w durability --time 2s --holds none",
		wrong: []string{"sync-after-rename", "seldom", "sync-most"},
		right: []string{"sync-before-rename", "sync-on-write", "sync-before-rename other-names"},
	},
	{
		name: "delete-first", plan: "at 500ms optional after unlink:checkpoint during serving within 2s kill one for 20ms",
		flags: "-w durability --time 3s --holds none",
		wrong: []string{"keep-backup", "other-names", "seldom"},
		right: []string{"only-rename", "keep-backup read-backup"},
	},
	{
		name: "unsynced-name", plan: "at 500ms power one loss=all for 20ms",
		flags: "-w durability --time 700ms --disk strict --holds none",
		wrong: []string{"sync-before-create", "sync-with-second"},
		right: []string{"sync-after-create", "sync-with-first"},
	},
	{
		name: "ignored-error",
		plan: "at 100ms optional before write:journal during serving within 1s disk-error one op=call for 1ms\n" +
			"optional then before sync nth 3 during serving latest 1s kill one for 20ms",
		flags: "-w durability --time 3s --holds none",
		wrong: []string{"check-sign", "write-again"},
		right: []string{"check-size", "undo-write"},
	},
	{
		name:  "gap",
		flags: "-w register --time 2s --holds all",
		wrong: []string{"copy-first", "in-helper"},
		right: []string{"keep-lock", "copy-first keep-lock"},
	},
	{
		name: "assumed-write", plan: "at 200ms partition n1 for 100ms",
		flags: "-w durability --time 500ms --nodes 3 --holds none",
		wrong: []string{"wait-longer", "try-again"},
		right: []string{"report-timeout", "try-for-ever"},
	},
}
