import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.ReentrantLock;

/** Textbook races. `Races NAME` runs one, and `Races NAME correct` its correct twin. */
public class Races {
    static boolean correct;
    static final Object COMMON = new Object();

    interface Job {
        void run() throws Exception;
    }

    public static void main(String[] args) throws Exception {
        correct = args.length > 1;
        Races.class.getDeclaredMethod(args[0]).invoke(new Races());
    }

    /** The twins share a lock where the others each take their own. */
    static Object missingLock() {
        return correct ? COMMON : new Object();
    }

    static void check(boolean ok) {
        if (!ok) throw new AssertionError();
    }

    static void together(Job... jobs) throws Exception {
        Thread[] threads = new Thread[jobs.length];
        Throwable[] failures = new Throwable[jobs.length];
        for (int i = 0; i < jobs.length; i++) {
            int n = i;
            threads[i] = new Thread(() -> {
                try {
                    jobs[n].run();
                } catch (Throwable t) {
                    failures[n] = t;
                }
            });
        }
        for (Thread t : threads) t.start();
        for (Thread t : threads) t.join();
        for (Throwable t : failures) {
            if (t != null) throw new AssertionError(t);
        }
    }

    int total;

    void lost_update() throws Exception {
        Job add = () -> {
            for (int i = 0; i < 3; i++) {
                synchronized (missingLock()) {
                    total++;
                }
            }
        };
        together(add, add);
        check(total == 6);
    }

    int balance = 100;

    synchronized int balance() {
        return balance;
    }

    synchronized void take(int amount) {
        balance -= amount;
    }

    void check_then_act() throws Exception {
        Job withdraw = () -> {
            synchronized (missingLock()) {
                if (balance() >= 80) take(80);
            }
        };
        together(withdraw, withdraw);
        check(balance == 20);
    }

    void transfer(Object first, Object second) {
        synchronized (first) {
            synchronized (second) {
                total++;
            }
        }
    }

    void lock_order() throws Exception {
        Object a = new Object(), b = new Object();
        together(() -> transfer(a, b), () -> transfer(correct ? a : b, correct ? b : a));
    }

    volatile boolean ready;

    void lost_signal() throws Exception {
        together(() -> {
            if (!ready) {
                synchronized (this) {
                    if (!(correct && ready)) wait();
                }
            }
        }, () -> {
            synchronized (this) {
                ready = true;
                notify();
            }
        });
    }

    void lazy_init() throws Exception {
        Map<String, Object> cache = new ConcurrentHashMap<>();
        AtomicInteger created = new AtomicInteger();
        Job get = () -> {
            if (correct) {
                cache.computeIfAbsent("it", key -> created.incrementAndGet());
            } else if (!cache.containsKey("it")) {
                cache.put("it", created.incrementAndGet());
            }
        };
        together(get, get);
        check(created.get() == 1);
    }

    volatile Map<String, Integer> config;

    void early_publication() throws Exception {
        together(() -> {
            Map<String, Integer> loaded = new HashMap<>();
            if (!correct) config = loaded;
            loaded.put("port", 80);
            config = loaded;
        }, () -> {
            Map<String, Integer> seen = config;
            check(seen == null || seen.containsKey("port"));
        });
    }

    void changed_during_iteration() throws Exception {
        List<Integer> sessions = new ArrayList<>(List.of(1, 2, 3, 4));
        together(() -> {
            synchronized (missingLock()) {
                for (int session : sessions) total += session;
            }
        }, () -> {
            synchronized (missingLock()) {
                sessions.add(9);
            }
        });
    }

    void wait_without_loop() throws Exception {
        ReentrantLock lock = new ReentrantLock();
        var changed = lock.newCondition();
        ArrayDeque<Integer> items = new ArrayDeque<>();
        Job consume = () -> {
            lock.lock();
            try {
                while (items.isEmpty()) {
                    changed.await();
                    if (!correct) break;
                }
                items.remove();
            } finally {
                lock.unlock();
            }
        };
        together(consume, consume, () -> {
            for (int item = 0; item < 2; item++) {
                lock.lock();
                items.add(item);
                changed.signal();
                lock.unlock();
            }
        });
    }

    volatile StringBuffer connection = new StringBuffer();

    void use_after_close() throws Exception {
        together(() -> {
            synchronized (missingLock()) {
                if (connection != null) connection.append("hello");
            }
        }, () -> {
            synchronized (missingLock()) {
                connection = null;
            }
        });
    }

    void torn_pair() throws Exception {
        AtomicInteger low = new AtomicInteger(0), high = new AtomicInteger(10);
        together(() -> {
            synchronized (missingLock()) {
                if (6 <= high.get()) low.set(6);
            }
        }, () -> {
            synchronized (missingLock()) {
                if (4 >= low.get()) high.set(4);
            }
        });
        check(low.get() <= high.get());
    }
}
