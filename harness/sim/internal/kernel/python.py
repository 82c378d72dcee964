# The simulation runs this in a Python program that is about to start its first thread. From then
# on, threads can be held before each line of the program's own code. See python.go.
import faulthandler
import posix
import sys

left = {}  # how often each line may still run before it stops again
is_own = {}  # by the name of a file
region = []  # the upper bits of the address of the first line's name
getpriority, getpgid, fsync = posix.getpriority, posix.getpgid, posix.fsync


def owns(file: str) -> bool:
    if file not in is_own:
        standard = ("/lib/python3" in file or "/lib64/python3" in file) and "-packages/" not in file
        tools = ("<frozen ", "<rift>", "/_pytest/", "/pluggy/", "/xdist/", "/execnet/", "/coverage/")
        is_own[file] = not standard and not any(part in file for part in tools)
    return is_own[file]


def report(address: int) -> int:
    """Both calls keep the global lock, but only getpgid keeps errno, which the program may read."""
    if address >> 33 in region:
        return getpgid(LINE_MARK | address >> 3 & LINE_MARK - 1)
    # The C library subtracts the result from 20.
    result = 20 - getpriority(LINE_MARK | address >> 31, address & 0x7FFFFFFF)
    region[:] = region or [address >> 33]
    return result


def passing(code: "CodeType", line: int) -> None:
    key = code.co_filename, line
    n = left.get(key, 0) - 1
    if n < 0:
        name = f"{code.co_name} {code.co_filename}:{line}".encode(errors="replace")
        address = id(name) + bytes.__basicsize__ - 1
        n, waits = divmod(report(address), 2)
        left[key] = n
        if waits:
            fsync(WAIT_FD)  # this releases the global lock
    else:
        left[key] = n


def on_line(code: "CodeType", line: int) -> object:
    return passing(code, line) if owns(code.co_filename) else DISABLE


def trace_frame(frame: "FrameType", event: str, arg: object) -> object:
    if event == "line":
        passing(frame.f_code, frame.f_lineno)
    if restores_locals:
        frame.f_locals  # or Python would undo what other threads have assigned meanwhile
    return trace_frame


def may_trace(code: "CodeType") -> bool:
    """Tracing refreshes a function's dictionary of local variables, which some code can see."""
    is_function = code.co_flags & 1
    sees_locals = not {"locals", "vars", "exec", "f_locals"}.isdisjoint(code.co_names)
    return owns(code.co_filename) and not (is_function and sees_locals)


def trace_call(frame: "FrameType", event: str, arg: object) -> object:
    own = may_trace(frame.f_code)
    if restores_locals:
        frame.f_locals
    return trace_frame if own else None


faulthandler.register(DUMP_SIGNAL, REPORT_FD)
restores_locals = sys.version_info < (3, 11)
threading = sys.modules.get("threading")
if hasattr(sys, "monitoring"):
    TOOL, DISABLE = 4, sys.monitoring.DISABLE  # no well-known tool has this ID
    sys.monitoring.use_tool_id(TOOL, "rift")
    sys.monitoring.register_callback(TOOL, sys.monitoring.events.LINE, on_line)
    sys.monitoring.set_events(TOOL, sys.monitoring.events.LINE)
elif threading and not sys.gettrace() and not threading._trace_hook:
    threading.settrace(trace_call)
    caller = sys._getframe()
    while caller:
        if may_trace(caller.f_code) and caller.f_globals is not globals():
            caller.f_trace = trace_frame
        caller = caller.f_back
    sys.settrace(trace_call)
