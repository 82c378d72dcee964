import java.util.ArrayList;
import java.util.List;

/** Has every kind of instruction and stack map frame whose offsets must be corrected. */
public class Sample {
    volatile int turn;
    long total;
    final List<String> log = new ArrayList<>();

    synchronized void add(int n) {
        total += n;
    }

    int dense(int[] values) {
        switch (values[turn]) {
            case 0: return turn;
            case 1: add(1);
            case 2: log.add("two"); break;
            default: total--;
        }
        return values.length;
    }

    String sparse(int n) {
        turn = n;
        switch (n) {
            case -7: return new String(turn > 0 ? log.get(0) : "none");
            case 1000: return log.toString();
        }
        return null;
    }

    void guarded(int n) {
        synchronized (log) {
            try {
                for (int i = 0; i < n; i += 300) log.add(String.valueOf(total / (n - 600)));
            } catch (ArithmeticException e) {
                log.add("line " + e.getStackTrace()[0].getLineNumber());
            } finally {
                turn = 0;
            }
        }
    }

    public static void main(String[] args) {
        Sample s = new Sample();
        for (int i = 0; i < 2; i++) continue;
        for (int n : new int[] {-7, 0, 1, 2, 600, 1000}) {
            s.log.add(s.sparse(n));
            s.guarded(n);
            Runnable r = () -> s.add(s.dense(new int[] {n}));
            r.run();
        }
        System.out.println(s.log + " " + s.total);
    }
}
