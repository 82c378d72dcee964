from queue import Queue
from threading import Thread


def test_senders_are_all_heard():
    ticks = Queue(2)
    for _ in range(3):
        Thread(target=lambda: [ticks.put(1) for _ in range(8)]).start()
    assert sum(ticks.get() for _ in range(24)) == 24


if __name__ == "__main__":
    test_senders_are_all_heard()
