"""The program of the data proof: program.py LEDGER FOLDER PORT.

Write number N goes to five stores in FOLDER, always in the order of STORES, and nothing is ever
flushed. Their contents follow from the list of the writes' ids, so a start can tell how far each
store has come, and whether it holds anything else. It records that in LEDGER, which is outside the
folder, and then completes the last write from the log.
"""

import hashlib
import itertools
import json
import os
import socket
import sqlite3
import sys
import threading
import time

LEDGER, FOLDER, PORT = sys.argv[1], sys.argv[2], int(sys.argv[3])
TOKEN = int(os.environ["BELLWETHER_FENCING_TOKEN"])
REPLICA = os.environ["BELLWETHER_REPLICA"]
# Writes without a client come in bursts, so that files also change while they are being read.
# They rest between two stores, so that a fault often leaves half a write.
BURST_WRITES, BURST_SECONDS, REST_SECONDS = 4, 0.2, 0.004

ledger = os.open(LEDGER, os.O_WRONLY | os.O_APPEND)
lock = threading.Lock()
ids = []


def record(kind, **fields):
    entry = {"type": kind, "token": TOKEN, "replica": REPLICA, **fields}
    os.write(ledger, f"{json.dumps(entry)}\n".encode())


def content(n, size):
    return hashlib.shake_128(f"{n} {ids[n - 1]}".encode()).digest(size)


def read(path):
    with open(path, "rb") as file:
        return file.read()


def expect(is_so, damage):
    if not is_so:
        raise ValueError(damage)


class Log:
    """A line takes two writes, so a crash can leave half of one."""

    def open(self):
        self.file = os.open("log", os.O_WRONLY | os.O_APPEND | os.O_CREAT)
        *lines, rest = read("log").split(b"\n")
        for n, line in enumerate(lines, 1):
            number, name = line.decode().split(" ")
            expect(number == str(n), f"line {n} is {line[:40]}")
            ids.append(name)
        expect(rest in (b"", f"{len(ids) + 1} ".encode()), f"it ends with {rest[:40]}")
        os.truncate("log", os.path.getsize("log") - len(rest))
        return len(ids)

    def write(self, n):
        os.write(self.file, f"{n} ".encode())
        os.write(self.file, f"{ids[n - 1]}\n".encode())


class Database:
    """A transaction changes two tables and several pages, and frees others."""

    BLOBS = 100

    def __init__(self, path, mode):
        self.path, self.mode = path, mode

    def open(self):
        self.db = sqlite3.connect(self.path, isolation_level=None, check_same_thread=False)
        self.db.executescript(f"""
            PRAGMA synchronous = OFF;
            PRAGMA page_size = 1024;
            PRAGMA journal_mode = {self.mode};
            PRAGMA wal_autocheckpoint = 100;
            CREATE TABLE IF NOT EXISTS writes (n INTEGER PRIMARY KEY, id TEXT);
            CREATE TABLE IF NOT EXISTS blobs (n INTEGER PRIMARY KEY, body BLOB);
        """)
        verdict = self.db.execute("PRAGMA integrity_check").fetchall()
        expect(verdict == [("ok",)], f"{verdict[:3]}")
        rows = self.db.execute("SELECT n, id FROM writes ORDER BY n").fetchall()
        count = len(rows)
        expect(rows == list(enumerate(ids[:count], 1)), f"its {count} rows are not the log's")
        blobs = self.db.execute("SELECT n, body FROM blobs ORDER BY n").fetchall()
        kept = range(max(count - self.BLOBS, 0) + 1, count + 1)
        expect(blobs == [self.blob(n) for n in kept], f"its blobs are not those of {count} writes")
        return count

    def blob(self, n):
        return n, content(n, n * 397 % 3_000)

    def write(self, n):
        self.db.execute("BEGIN")
        self.db.execute("INSERT INTO writes VALUES (?, ?)", (n, ids[n - 1]))
        self.db.execute("INSERT INTO blobs VALUES (?, ?)", self.blob(n))
        self.db.execute("DELETE FROM blobs WHERE n = ?", (n - self.BLOBS,))
        self.db.execute("COMMIT")
        if n % 211 == 0:
            self.db.execute("PRAGMA wal_checkpoint(TRUNCATE)").fetchall()
        if n % 499 == 0:
            self.db.execute("VACUUM")


class Replaced:
    """Each write replaces the next of some files by a rename. A few versions are large."""

    def __init__(self, directory, files):
        self.directory, self.files = directory, files

    def open(self):
        os.makedirs(self.directory, exist_ok=True)
        found = {it: read(f"{self.directory}/{it}") for it in os.listdir(self.directory)}
        unfinished = found.pop("new", None)
        count = max((int(it.split(b"\n")[0]) for it in found.values()), default=0)
        expect(count <= len(ids), f"it has write {count}, which the log lacks")
        kept = range(max(count - self.files, 0) + 1, count + 1)
        expected = {str(n % self.files): self.body(n) for n in kept}
        expect(found == expected, f"its files are not those of {count} writes")
        if unfinished is not None:
            is_next = count < len(ids) and self.body(count + 1).startswith(unfinished)
            expect(is_next, f"its temporary file is not the start of write {count + 1}")
        return count

    def body(self, n):
        return f"{n}\n".encode() + content(n, 300_000 if n % 257 == 0 else n * 131 % 2_000)

    def write(self, n):
        with open(f"{self.directory}/new", "wb") as file:
            file.write(self.body(n))
        os.rename(f"{self.directory}/new", f"{self.directory}/{n % self.files}")


STORES = {
    "log": Log(),
    "wal": Database("wal.db", "WAL"),
    "ring": Replaced("ring", 7),
    "journal": Database("journal.db", "DELETE"),
    "head": Replaced("head", 1),
}


def recover():
    counts, damage = {}, []
    for name, store in STORES.items():
        try:
            counts[name] = store.open()
        except (ValueError, sqlite3.DatabaseError) as error:
            damage.append(f"{name}: {error}")
    record("start", ids=ids, counts=counts, damage=damage)
    if damage:
        sys.exit(f"the folder is damaged: {damage}")
    for name, store in STORES.items():
        for n in range(counts[name] + 1, len(ids) + 1):
            store.write(n)


def execute(name, rests=False):
    """Makes a write unless the name is empty. Returns the token, and the last write."""
    with lock:
        if name:
            record("write", id=name)
            ids.append(name)
            for store in STORES.values():
                store.write(len(ids))
                if rests:
                    time.sleep(REST_SECONDS)
        return f"{TOKEN} {len(ids)} {ids[-1] if ids else ''}"


def write_unasked():
    for n in itertools.count():
        execute(f"own-{TOKEN}-{n}", rests=True)
        time.sleep(BURST_SECONDS if n % BURST_WRITES == 0 else 0.001)


def serve(connection):
    with connection, connection.makefile("rb") as stream:
        while stream.readline():
            length = 0
            while header := stream.readline().strip().lower():
                if header.startswith(b"content-length:"):
                    length = int(header.split(b":")[1])
            body = stream.read(length)
            if len(body) < length:
                return
            answer = execute(body.decode())
            head = f"HTTP/1.1 200 OK\r\nContent-Length: {len(answer)}\r\n\r\n"
            connection.sendall(f"{head}{answer}".encode())


def on_error(it):
    """Connections are reset all the time. Any other error may have left half a write."""
    if not isinstance(it.exc_value, ConnectionError):
        record("error", text=repr(it.exc_value))
        os._exit(1)


os.chdir(FOLDER)
recover()
threading.excepthook = on_error
threading.Thread(target=write_unasked, daemon=True).start()
server = socket.create_server(("127.0.0.1", PORT))
while True:
    threading.Thread(target=serve, args=(server.accept()[0],), daemon=True).start()
