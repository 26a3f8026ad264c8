"""kazoo as a worker: see workers.ts. Arguments: CA, key file, servers, journal file."""

import itertools
import logging
import sys
import time

from kazoo.client import KazooClient
from kazoo.exceptions import ConnectionLoss, KazooException, SessionExpiredError
from kazoo.retry import KazooRetry

ca, own, servers, path = sys.argv[1:]
logging.basicConfig(level=logging.CRITICAL)
journal = open(path, "a", buffering=1)
forever = KazooRetry(max_tries=-1, max_delay=0.5)
client = KazooClient(
    hosts=servers, timeout=40, connection_retry=forever, command_retry=forever,
    use_ssl=True, ca=ca, certfile=own, keyfile=own,
)
client.start(timeout=120)
client.add_listener(lambda state: journal.write("expired\n") if state == "LOST" else None)

for count in itertools.count():
    lock = client.Lock("/lock")
    try:
        lock.acquire()
    except KazooException:
        continue
    acquired = time.monotonic_ns()
    time.sleep(0.01)
    write = client.transaction()
    write.check(f"/lock/{lock.node}", -1)
    write.create(f"/writes/kazoo-{count}", bytes(100))
    sent = time.monotonic_ns()
    try:
        if not any(isinstance(result, Exception) for result in write.commit()):
            journal.write(f"kazoo-{count} {acquired} {sent} {time.monotonic_ns()}\n")
    except (ConnectionLoss, SessionExpiredError):
        pass  # The outcome is unknown, so it is not recorded.
    client.retry(lock.release)
