#include "go_asm.h"
#include "textflag.h"

#define SYS_read	0
#define SYS_write	1

// accept is copied into traced processes, where it replaces the four moves of goCall. It returns
// to the SYSCALL instruction after them, or past that with the result of an offer. Like SYSCALL, it
// may change CX and R11. Go expects no other register to survive either, but the call's arguments
// must if there is no offer.
TEXT accept<>(SB), NOSPLIT|NOFRAME, $0
	MOVQ	SI, R10
	MOVQ	DI, DX
	MOVQ	CX, SI
	MOVQ	BX, DI
	MOVQ	$(const_sharedAddress+Shared_Offers), R11
	LEAQ	(Offers_List-Offer__size)(R11), CX
	MOVQ	$-1, BX
next:
	ADDQ	$Offer__size, CX
	INCQ	BX
	CMPQ	BX, Offers_Count(R11)
	JGE	none
	CMPL	AX, Offer_Call(CX)
	JNE	next
	CMPL	DI, Offer_FD(CX)
	JNE	next

	CMPL	AX, $SYS_write
	JHI	poll
	JEQ	write
	CMPQ	DX, Offer_Result(CX)
	JLT	none
	MOVQ	SI, DI
	IMUL3Q	$const_OfferSize, BX, SI
	LEAQ	Offers_Data(R11)(SI*1), SI
	JMP	copy
write:
	CMPQ	DX, $const_OfferSize
	JHI	none
	MOVQ	DX, Offer_Result(CX)
	IMUL3Q	$const_OfferSize, BX, DI
	LEAQ	Offers_Data(R11)(DI*1), DI
	JMP	copy
poll:
	TESTL	R10, R10 // the timeout
	JNE	none

copy:
	MOVL	$-1, Offer_FD(CX)
	MOVQ	Offers_Accepted(R11), AX
	MOVQ	BX, Offers_Order(R11)(AX*8)
	INCQ	Offers_Accepted(R11)
	MOVQ	Offer_Result(CX), AX
	MOVQ	AX, CX
	TESTQ	CX, CX
	JLE	done
	REP; MOVSB
done:
	ADDQ	$2, (SP)
none:
	RET

// func acceptCode() *[acceptSize]byte
TEXT ·acceptCode(SB), NOSPLIT, $0-8
	LEAQ	accept<>(SB), AX
	MOVQ	AX, ret+0(FP)
	RET
