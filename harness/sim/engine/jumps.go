package main

// lowering is the file that translates WebAssembly to wazero's intermediate form.
const lowering = "internal/engine/wazevo/frontend/lower.go"

// directJumps replaces most indirect jumps of a Go program with direct ones.
//
// WebAssembly has no goto, so Go's compiler puts the body of each function into a dispatcher:
//
//	loop  block block ... block  local.get PC  br_table  end ... end ... end
//
// Each call enters through the table, with PC at 0. Each jump sets PC to a constant and branches to
// the loop. If the table would lead to the end of a block that is still open, that is the same as a
// branch to this block, which the changes compile instead. Backward jumps keep using the table.
var directJumps = []change{
	{
		file: lowering,
		old: `		tmpForBrTable    []uint32
`,
		new: `		tmpForBrTable    []uint32
		dispatcher       dispatcher
`,
	},
	{
		file: lowering,
		old: `	l.pc = 0
`,
		new: `	l.pc, l.dispatcher = 0, dispatcher{}
`,
	},
	{
		file: lowering,
		old: `func (l *loweringState) ctrlPop() (ret controlFrame) {
`,
		new: `type dispatcher struct {
	loop   int      // the index of the loop's control frame
	blocks int      // how many blocks enclose the table
	open   int      // how many control frames have stayed open since the table
	local  uint32   // the table's index
	labels []uint32 // the table, with the default last
}

// findDispatcher records the loop that has just begun, if it is a dispatcher.
func (c *Compiler) findDispatcher() {
	state := c.state()
	d := dispatcher{loop: len(state.controlFrames) - 1}
	rest := c.wasmFunctionBody[state.pc+1:]
	for ; len(rest) > 2 && rest[0] == wasm.OpcodeBlock && rest[1] == 0x40; rest = rest[2:] {
		d.blocks++
	}
	if len(rest) < 3 || rest[0] != wasm.OpcodeLocalGet || rest[1] >= 0x80 || rest[2] != wasm.OpcodeBrTable {
		return
	}
	d.local, d.open, rest = uint32(rest[1]), d.loop+1+d.blocks, rest[3:]
	count, size, _ := leb128.LoadUint32(rest) // the function has been validated
	for range count + 1 {
		rest = rest[size:]
		var label uint32
		label, size, _ = leb128.LoadUint32(rest)
		d.labels = append(d.labels, label)
	}
	state.dispatcher = d
}

// direct returns the label of the block to whose end a branch to label leads, or else label.
func (c *Compiler) direct(label uint32) uint32 {
	state := c.state()
	d, top := &state.dispatcher, len(state.controlFrames)-1
	if d.loop >= d.open || top-int(label) != d.loop {
		return label
	}
	index := c.ssaBuilder.InstructionOfValue(c.ssaBuilder.MustFindValue(c.localVariable(d.local)))
	if index == nil || !index.Constant() {
		return label
	}
	entry := min(uint32(index.ConstantVal()), uint32(len(d.labels)-1))
	if frame := d.loop + d.blocks - int(d.labels[entry]); frame > d.loop && frame < d.open {
		return uint32(top - frame)
	}
	return label
}

// jumpIfZero jumps to the first label of a table without reading the table.
func (c *Compiler) jumpIfZero(index ssa.Value, label uint32) {
	first, args := c.state().brTargetArgNumFor(label)
	if args > 0 || first.ReturnBlock() || c.branchExitsTryTable(int(label)) {
		return
	}
	table, branch := c.ssaBuilder.AllocateBasicBlock(), c.ssaBuilder.AllocateInstruction()
	branch.AsBrnz(index, ssa.ValuesNil, table)
	c.ssaBuilder.InsertInstruction(branch)
	c.insertJumpToBlock(ssa.ValuesNil, first)
	c.ssaBuilder.Seal(table)
	c.ssaBuilder.SetCurrentBlock(table)
}

func (l *loweringState) ctrlPop() (ret controlFrame) {
	l.dispatcher.open = min(l.dispatcher.open, len(l.controlFrames)-1)
`,
	},
	{
		file: lowering,
		old: `		c.switchTo(originalLen, loopHeader)
`,
		new: `		c.switchTo(originalLen, loopHeader)
		c.findDispatcher()
`,
	},
	{
		file: lowering,
		old: `	case wasm.OpcodeBr:
		labelIndex := c.readI32u()
		if state.unreachable {
			break
		}
`,
		new: `	case wasm.OpcodeBr:
		labelIndex := c.readI32u()
		if state.unreachable {
			break
		}
		labelIndex = c.direct(labelIndex)
`,
	},
	{
		file: lowering,
		old: `			c.lowerBrTable(labels, index)
`,
		new: `			c.jumpIfZero(index, labels[0])
			c.lowerBrTable(labels, index)
`,
	},
}
