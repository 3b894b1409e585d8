"""Processes that are paused again and again."""
import contextlib
import signal
import threading

STALL_S, RUN_S = 1, 2


@contextlib.contextmanager
def paused_repeatedly(*nodes):
    """Stops them together for 1 s of every 3, beginning at once."""
    done = threading.Event()

    def pause():
        while not done.is_set():
            for sign, secs in (signal.SIGSTOP, STALL_S), (signal.SIGCONT, RUN_S):
                for node in nodes:
                    node.process.signal(sign)
                done.wait(secs)
    thread = threading.Thread(target=pause)
    thread.start()
    try:
        yield
    finally:
        done.set()
        thread.join()
