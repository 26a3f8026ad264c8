"""The program of the proof, and its oracle: program.py DIRECTORY PORT.

All processes of one start share one flock, which the kernel releases when the
last of them has ended. Each start has a file of its own for that, in DIRECTORY/locks. So a start is
a second instance if an earlier one's lock is held by a process that is not frozen.
DIRECTORY/ledger gets a line of JSON for each start, stop signal, SIGCONT and executed POST.
"""

import fcntl
import json
import os
import signal
import socket
import sys
import threading
import time

DIRECTORY, PORT = sys.argv[1], int(sys.argv[2])
TOKEN = int(os.environ["BELLWETHER_FENCING_TOKEN"])
REPLICA = os.environ["BELLWETHER_REPLICA"]
# Between a POST's execution and its answer, so that faults often strike in between.
ANSWER_SECONDS = 0.03

ledger = os.open(f"{DIRECTORY}/ledger", os.O_WRONLY | os.O_APPEND)
lock = os.open(f"{DIRECTORY}/locks/{TOKEN}", os.O_RDONLY | os.O_CREAT)
fcntl.flock(lock, fcntl.LOCK_EX)
os.set_inheritable(lock, True)


def record(kind, **fields):
    entry = {"type": kind, "token": TOKEN, "replica": REPLICA, "atMs": time.time() * 1000, **fields}
    os.write(ledger, f"{json.dumps(entry)}\n".encode())


def is_held(path):
    with open(path) as file:
        try:
            fcntl.flock(file, fcntl.LOCK_SH | fcntl.LOCK_NB)
            return False
        except BlockingIOError:
            return True


def runs_with(pid, paths):
    """True if a process has one of these files open, and has a thread that is not frozen."""
    try:
        if os.readlink(f"/proc/{pid}/fd/{lock}") not in paths:
            return False
        statuses = [open(f"/proc/{pid}/task/{it}/status").read() for it in os.listdir(f"/proc/{pid}/task")]
    except OSError:
        return False
    return not all(map(is_frozen, statuses))


def is_frozen(status):
    """A thread with a pending SIGSTOP or SIGKILL runs no more of its code."""
    fields = dict(line.split(":\t", 1) for line in status.splitlines() if ":\t" in line)
    pending = int(fields["SigPnd"], 16) | int(fields["ShdPnd"], 16)
    ending = 1 << signal.SIGSTOP - 1 | 1 << signal.SIGKILL - 1
    return fields["State"][0] in "TZX" or pending & ending != 0


def is_alone():
    others = (f"{DIRECTORY}/locks/{it}" for it in os.listdir(f"{DIRECTORY}/locks") if it != f"{TOKEN}")
    held = set(filter(is_held, others))
    return not held or not any(runs_with(it, held) for it in os.listdir("/proc") if it.isdigit())


def start_child(name, *, leaves_parent, keeps_environment, keeps_descriptors):
    """Starts a process that has its own session, ignores SIGTERM, and only holds the lock."""
    started, starting = os.pipe()
    pid = os.fork()
    if pid == 0:
        os.setsid()
        signal.signal(signal.SIGTERM, signal.SIG_IGN)
        if leaves_parent and os.fork() != 0:
            os._exit(0)
        if not keeps_descriptors:
            os.closerange(0, lock)
            os.closerange(lock + 1, 1024)
        os.execve("/bin/sleep", [name, "infinity"], os.environ if keeps_environment else {})
    os.close(starting)
    os.read(started, 1)
    os.close(started)
    if leaves_parent:
        os.waitpid(pid, 0)


def on_stop(*_):
    record("stop")
    os._exit(0)


def serve(connection):
    """HTTP/1.1 by hand, because http.server takes longer to load than the rest of a failover."""
    with connection, connection.makefile("rb") as stream:
        while line := stream.readline():
            length = 0
            while header := stream.readline().strip().lower():
                if header.startswith(b"content-length:"):
                    length = int(header.split(b":")[1])
            body = stream.read(length)
            if len(body) < length:
                return
            if line.startswith(b"POST") and body:
                record("executed", id=body.decode())
                time.sleep(ANSWER_SECONDS)
            answer = f"{TOKEN} {body.decode()}"
            head = f"HTTP/1.1 200 OK\r\nContent-Length: {len(answer)}\r\n\r\n"
            connection.sendall(f"{head}{answer}".encode())


record("start", pid=os.getpid(), isAlone=is_alone())
start_child("daemon-no-environment", leaves_parent=True, keeps_environment=False, keeps_descriptors=True)
start_child("daemon-no-descriptors", leaves_parent=True, keeps_environment=True, keeps_descriptors=False)
start_child("child-with-neither", leaves_parent=False, keeps_environment=False, keeps_descriptors=False)
signal.signal(signal.SIGTERM, on_stop)
signal.signal(signal.SIGCONT, lambda *_: record("continued"))
# Connections are reset all the time.
threading.excepthook = lambda it: isinstance(it.exc_value, OSError) or sys.excepthook(*it[:3])
server = socket.create_server(("127.0.0.1", PORT))
while True:
    threading.Thread(target=serve, args=(server.accept()[0],), daemon=True).start()
