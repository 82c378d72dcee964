"""Textbook races. `races.py NAME` runs one, and `races.py NAME correct` its correct twin."""

import contextlib
import queue
import sys
import threading
from concurrent.futures import ThreadPoolExecutor

correct = sys.argv[2:] == ["correct"]
# The twins take this lock where the others take none.
missing_lock = threading.Lock() if correct else contextlib.nullcontext()


def together(*jobs):
    with ThreadPoolExecutor(len(jobs)) as pool:
        barrier = threading.Barrier(len(jobs))
        futures = [pool.submit(lambda job=job: (barrier.wait(), job())[1]) for job in jobs]
        return [f.result() for f in futures]


def lost_update():
    total = 0

    def add():
        nonlocal total
        for _ in range(3):
            with missing_lock:
                seen = total
                total = seen + 1

    together(add, add)
    assert total == 6


def check_then_act():
    lock, account = threading.Lock(), {"balance": 100}

    def withdraw():
        with missing_lock:
            with lock:
                enough = account["balance"] >= 80
            if enough:
                with lock:
                    account["balance"] -= 80

    together(withdraw, withdraw)
    assert account["balance"] == 20


def lock_order():
    a, b = threading.Lock(), threading.Lock()

    def transfer(first, second):
        with first:
            with second:
                pass

    together(lambda: transfer(a, b), lambda: transfer(a, b) if correct else transfer(b, a))


def lost_signal():
    changed, ready = threading.Condition(), []

    def wait():
        if not ready:
            with changed:
                if not (correct and ready):
                    changed.wait()

    def signal():
        with changed:
            ready.append(True)
            changed.notify()

    together(wait, signal)


def lazy_init():
    cache = {}

    def instance():
        with missing_lock:
            if "it" not in cache:
                cache["it"] = object()
            return cache["it"]

    first, second = together(instance, instance)
    assert first is second


def early_publication():
    shared = {}

    def publish():
        config = {}
        if not correct:
            shared["config"] = config
        config["port"] = 80
        shared["config"] = config

    def use():
        config = shared.get("config")
        assert config is None or config["port"] == 80

    together(publish, use)


def changed_during_iteration():
    sessions = dict.fromkeys(range(4), 1)

    def count():
        total = 0
        with missing_lock:
            for key in sessions:
                total += sessions[key]

    def add():
        with missing_lock:
            sessions[9] = 1

    together(count, add)


def wait_without_loop():
    changed, items = threading.Condition(), []

    def consume():
        with changed:
            while not items:
                changed.wait()
                if not correct:
                    break
            items.pop()

    def produce():
        for item in range(2):
            with changed:
                items.append(item)
                changed.notify()

    together(consume, consume, produce)


def use_after_close():
    state = {"connection": queue.SimpleQueue()}

    def send():
        with missing_lock:
            if state["connection"] is not None:
                state["connection"].put("hello")

    def close():
        with missing_lock:
            state["connection"] = None

    together(send, close)


def torn_pair():
    point = {"x": 0, "y": 0}

    def move():
        for step in range(1, 3):
            with missing_lock:
                point["x"] = step
                point["y"] = step

    def look():
        with missing_lock:
            x, y = point["x"], point["y"]
        assert x == y

    together(move, look)


globals()[sys.argv[1]]()
