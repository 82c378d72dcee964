package java

// The class that instrumented code calls. Every class loader and module can see its package.
const (
	HookClass = "java/lang/RiftHook"
	// StopMethod is its native method. That takes the number of a place, and returns how often
	// threads may pass the place before one calls it again.
	StopMethod, StopDescriptor = "stop", "(I)I"
)

const passMethod, passDescriptor = "pass", "(I)V"

// MaxPlaces is how many places a program can have.
const MaxPlaces = 1 << 18

// Hook returns the file of the [HookClass], which is this:
//
//	public final class RiftHook {
//		private static final int[] left = new int[MaxPlaces];
//		private static native int stop(int place);
//		public static void pass(int place) { if (--left[place] < 0) left[place] = stop(place); }
//	}
func Hook() []byte {
	const version = 49 // the last without stack map frames
	const maxStack, intArray, toReturn = 4, 10, 12
	c := &class{version: version, pool: pool{nil}, flags: public | final}
	c.this, c.super = c.addClass(HookClass), c.addClass("java/lang/Object")
	left, stop := c.addMember(tagField, c.this, "left", "[I"), c.addMember(tagMethod, c.this, StopMethod, StopDescriptor)
	method := func(flags int, name, descriptor string, code []byte) {
		m := member{flags: flags | static, name: c.addText(name), descriptor: c.addText(descriptor)}
		if code != nil {
			m.attributes = []attribute{{c.addText("Code"), u2(append(s4(u2(nil, maxStack, 1), len(code)), code...), 0, 0)}}
		}
		c.methods = append(c.methods, m)
	}
	c.fields = []member{{flags: private | static | final, name: c.addText("left"), descriptor: c.addText("[I")}}
	size := byte(c.add(tagInteger, s4(nil, MaxPlaces)))
	method(0, "<clinit>", "()V", []byte{opLdcW, 0, size, opNewArray, intArray, opPutStatic, 0, byte(left), opReturn})
	method(private|native, StopMethod, StopDescriptor, nil)
	method(public, passMethod, passDescriptor, []byte{
		opGetStatic, 0, byte(left), opIload0, opDup2, opIaload, opIconst1, opIsub, opDupX2, opIastore,
		opIfge, 0, toReturn,
		opGetStatic, 0, byte(left), opIload0, opIload0, opInvokeStatic, 0, byte(stop), opIastore,
		opReturn,
	})
	return c.bytes()
}
