"""The program of the proof, and its oracle: program.py DIRECTORY PORT.

All processes of one start share one flock on DIRECTORY/lock, which the kernel releases when the
last of them has ended. So a start that does not get the lock at once is a second instance.
DIRECTORY/ledger gets a line of JSON for each start, stop signal and executed POST.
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
lock = os.open(f"{DIRECTORY}/lock", os.O_RDONLY)
os.set_inheritable(lock, True)


def record(kind, **fields):
    entry = {"type": kind, "token": TOKEN, "replica": REPLICA, "atMs": time.time() * 1000, **fields}
    os.write(ledger, f"{json.dumps(entry)}\n".encode())


def take_lock():
    try:
        fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        return True
    except BlockingIOError:
        return False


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


record("start", pid=os.getpid(), isAlone=take_lock())
start_child("daemon-no-environment", leaves_parent=True, keeps_environment=False, keeps_descriptors=True)
start_child("daemon-no-descriptors", leaves_parent=True, keeps_environment=True, keeps_descriptors=False)
start_child("child-with-neither", leaves_parent=False, keeps_environment=False, keeps_descriptors=False)
signal.signal(signal.SIGTERM, on_stop)
# Connections are reset all the time.
threading.excepthook = lambda it: isinstance(it.exc_value, OSError) or sys.excepthook(*it[:3])
server = socket.create_server(("127.0.0.1", PORT))
while True:
    threading.Thread(target=serve, args=(server.accept()[0],), daemon=True).start()
