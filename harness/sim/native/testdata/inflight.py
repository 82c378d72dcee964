"""Has requests of AIO and io_uring in flight at all times, in two processes, and prints their results."""
import os, select, socket, sys, time

sys.path.insert(0, os.path.dirname(__file__) + "/calls")
from lib.queues import *

FILES, CWD = 2, -100
c, r, listener, (out, into), buffer = Context(), Ring(), socket.create_server(("127.0.0.1", 0)), os.pipe(), Memory()
direct, plain = create("direct", os.O_DIRECT), create("/tmp/plain")
r.register(FILES, pointer("i", plain), 1), os.close(plain), os.unlink("/tmp/plain")
began = time.monotonic()
for i in range(12):
    c.submit(c.iocb(0, c.POLL, out, select.POLLIN), *(c.iocb(k, c.WRITE, direct, Memory(b"%d" % i).at, 512, 512 * k, os.RWF_DSYNC) for k in (1, 2)))
    r.add(1, Op.ACCEPT, listener.fileno()).add(2, Op.TIMEOUT, addr=timespec(0.01), size=1, flags=HARDLINK)
    r.add(3, Op.WRITE, 0, Memory(b"%x" % i).at, 1, -1, flags=FIXED_FILE | LINK).add(4, Op.MKDIRAT, CWD, Memory(b"%d" % i).at, 0o700).submit()
    if os.fork() == 0:  # it takes the results from its parent's ring
        print(r.results(3), flush=True), os.write(into, b"x"), os._exit(0)
    print(c.events(3), os.read(out, 1), os.wait(), flush=True)
    with socket.create_connection(listener.getsockname()):
        print(r.results(1), r.run(Op.READ, 0, buffer.at, 99, flags=FIXED_FILE), buffer[:12], time.monotonic() - began, flush=True)
print(open("direct").read()[::512], sorted(os.listdir()))
