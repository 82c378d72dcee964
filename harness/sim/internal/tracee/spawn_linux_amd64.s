#include "go_asm.h"
#include "textflag.h"

// func spawn(args *cloneArgs, calls *childCall, failure *int64) int64
TEXT ·spawn(SB), NOSPLIT|NOFRAME, $0-32
	MOVQ	args+0(FP), DI
	MOVQ	$const_cloneArgsSize, SI
	MOVQ	calls+8(FP), R12
	MOVQ	failure+16(FP), R13
	MOVQ	$const_sysClone3, AX
	SYSCALL
	TESTQ	AX, AX
	JZ	child
	MOVQ	AX, ret+24(FP)
	RET

// The child shares the parent's stack, and must not touch it.
child:
	MOVQ	0(R12), AX
	MOVQ	8(R12), DI
	MOVQ	16(R12), SI
	MOVQ	24(R12), DX
	ADDQ	$32, R12
	SYSCALL
	TESTQ	AX, AX
	JGE	child
	MOVQ	AX, (R13)
	MOVQ	$const_sysExit, AX
	SYSCALL
	INT	$3
