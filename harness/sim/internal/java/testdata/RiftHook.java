package java.lang;

/** Stands in for the hook's class outside the simulation. It prints each place when first passed. */
public class RiftHook {
    static final boolean[] seen = new boolean[1000];

    public static void pass(int place) {
        if (!seen[place]) System.err.println(place);
        seen[place] = true;
    }
}
