#include "go_asm.h"
#include "textflag.h"

#define SAVED(field)	(Offers_current+field)(R11)
#define ARG(n)	SAVED(savedCall_args+8*n)

// accept is copied into traced processes, which call it with the registers of a system call. If
// the call accepts an offer, it returns the result, and skips the two bytes at its return address.
// Like SYSCALL, it may change CX and R11. It changes no offer before it has accessed the caller's
// memory, since that may fault.
TEXT accept<>(SB), NOSPLIT|NOFRAME, $0
	MOVQ	$(const_sharedAddress+Shared_Offers), R11
	MOVQ	AX, SAVED(savedCall_call)
	MOVQ	BX, SAVED(savedCall_bx)
	MOVQ	DI, ARG(0)
	MOVQ	SI, ARG(1)
	MOVQ	DX, ARG(2)
	MOVQ	R10, ARG(3)
	MOVQ	R8, ARG(4)
	CMPQ	Offers_Budget(R11), $0
	JLE	decline

	// Find the offer, and leave its address in BX.
	LEAQ	(Offers_List-Offer__size)(R11), BX
	MOVQ	Offers_Count(R11), R8
next:
	ADDQ	$Offer__size, BX
	DECQ	R8
	JLT	decline
	CMPL	AX, Offer_Call(BX)
	JNE	next
	XORL	CX, CX
argument:
	MOVL	ARG(0)(CX*8), DX
	ANDL	Offer_Mask(BX)(CX*4), DX
	CMPL	DX, Offer_Value(BX)(CX*4)
	JNE	next
	INCL	CX
	CMPL	CX, $5
	JLT	argument
	MOVL	Offers_State(R11), DX
	TESTL	DX, Offer_Unless(BX)
	JNE	decline
	NOTL	DX
	TESTL	DX, Offer_After(BX)
	JNE	decline
	CMPL	Offer_Uses(BX), $0
	JLE	decline
	NOTL	DX
	TESTL	DX, Offer_Costly(BX)
	JEQ	affordable
	CMPQ	Offers_Turn(R11), $0
	JLE	decline
affordable:

	// Each kind gets the buffer in SI, the next argument in DX, Size in CX, and Result in AX.
	MOVL	Offer_Buffer(BX), AX
	MOVQ	ARG(0)(AX*8), SI
	MOVQ	ARG(1)(AX*8), DX
	MOVL	Offer_Size(BX), CX
	MOVLQSX	Offer_Result(BX), AX
	MOVL	Offer_Kind(BX), R8
	CMPL	R8, $const_Reads
	JEQ	reads
	CMPL	R8, $const_Writes
	JEQ	writes
	CMPL	R8, $const_Takes
	JEQ	takes
	CMPL	R8, $const_Gives
	JEQ	gives
	CMPL	R8, $const_Wakes
	JEQ	wakes
	JMP	commit

reads:
	TESTQ	DX, DX
	JLE	decline
	TESTL	CX, CX
	JEQ	drained
	CMPQ	DX, CX
	CMOVQLT	DX, CX
	MOVQ	CX, AX
	MOVQ	SI, DI
	MOVL	Offer_At(BX), SI
	LEAQ	Offers_Data(R11)(SI*1), SI
	REP; MOVSB
	ADDL	AX, Offer_At(BX)
	SUBL	AX, Offer_Size(BX)
	JMP	commit
drained:
	TESTQ	AX, AX
	JEQ	decline
	MOVL	$1, Offer_Uses(BX)
	JMP	commit

gives:
	CMPL	(DX), CX
	JLT	decline
	MOVQ	SI, DI
	MOVL	Offer_At(BX), SI
	LEAQ	Offers_Data(R11)(SI*1), SI
	REP; MOVSB
	MOVL	Offer_Size(BX), CX
	MOVL	CX, (DX)
	JMP	commit

wakes:
	MOVL	ARG(2), DX
	TESTL	DX, DX
	JLE	decline
	MOVQ	Offers_Waiting(R11), CX
waiter:
	DECQ	CX
	JLT	commit
	CMPQ	SI, Offers_Waiters(R11)(CX*8)
	JNE	waiter
	MOVQ	$-1, Offers_Waiters(R11)(CX*8)
	INCL	AX
	CMPL	AX, DX
	JLT	waiter
	JMP	commit

writes:
	TESTQ	DX, DX
	JLE	decline
	CMPQ	DX, CX
	JGT	decline
	MOVQ	DX, CX
	MOVQ	DX, AX
	JMP	take
takes:
	CMPL	Offer_Limit(BX), $0
	JEQ	take
	MOVL	(SI), DX
	DECL	DX
	CMPL	DX, Offer_Limit(BX)
	JCC	decline
take:
	MOVQ	Offers_Filled(R11), DI
	LEAQ	(DI)(CX*1), DX
	CMPQ	DX, $const_DataSize
	JGT	decline
	LEAQ	Offers_Data(R11)(DI*1), DI
	REP; MOVSB
	MOVQ	DX, Offers_Filled(R11)
	SUBL	AX, Offer_Size(BX)

commit:
	DECL	Offer_Uses(BX)
	DECQ	Offers_Budget(R11)
	MOVL	Offers_State(R11), DX
	TESTL	DX, Offer_Costly(BX)
	JEQ	paid
	DECQ	Offers_Turn(R11)
paid:
	MOVL	Offer_Sets(BX), DX
	ORL	DX, Offers_State(R11)
	IMUL3Q	$AcceptedCall__size, Offers_Accepted(R11), BX
	LEAQ	Offers_Log(R11)(BX*1), BX
	INCQ	Offers_Accepted(R11)
	MOVQ	AX, AcceptedCall_Result(BX)
	MOVQ	Offers_Filled(R11), DX
	MOVQ	DX, AcceptedCall_Filled(BX)
	MOVQ	SAVED(savedCall_call), DX
	MOVQ	DX, AcceptedCall_Call(BX)
	MOVL	$4, CX
log:
	MOVQ	ARG(0)(CX*8), DX
	MOVQ	DX, AcceptedCall_Args(BX)(CX*8)
	DECQ	CX
	JGE	log
	ADDQ	$2, (SP)
	JMP	restore

decline:
	MOVQ	SAVED(savedCall_call), AX
restore:
	MOVQ	SAVED(savedCall_bx), BX
	MOVQ	ARG(0), DI
	MOVQ	ARG(1), SI
	MOVQ	ARG(2), DX
	MOVQ	ARG(4), R8
	RET

// func acceptCode() *[acceptSize]byte
TEXT ·acceptCode(SB), NOSPLIT, $0-8
	LEAQ	accept<>(SB), AX
	MOVQ	AX, ret+0(FP)
	RET
