"""One PySyncObj node of the application benchmark. The leader writes, and prints its result."""
import json
import queue
import sys
import time

from pysyncobj import FAIL_REASON, SyncObj, SyncObjConf
from pysyncobj.batteries import ReplDict

plan = json.loads(sys.argv[1])
# By default, a leader sends its entries every 100 ms.
TUNED = {"autoTickPeriod": 0.001, "appendEntriesPeriod": 0.001}
conf = SyncObjConf(**(TUNED if plan["settings"] == "tuned" else {}))
others = [address for address in plan["addresses"] if address != plan["own"]]
entries = ReplDict()
node = SyncObj(plan["own"], others, conf=conf, consumers=[entries])


def write_for(seconds):
    done = queue.SimpleQueue()
    latencies = []

    def send(number):
        since = time.monotonic()
        value = str(number).ljust(plan["valueBytes"], "x")
        on_done = lambda _, error: done.put((error, time.monotonic() - since))
        entries.set(f"key{number % plan['keys']}", value, callback=on_done)

    began = time.monotonic()
    sent = plan["inFlight"]
    for number in range(sent):
        send(number)
    while len(latencies) < sent:
        error, latency = done.get(timeout=30)
        if error != FAIL_REASON.SUCCESS:
            sys.exit(f"a write failed with reason {error}")
        latencies.append(latency * 1000)
        if time.monotonic() < began + seconds:
            send(sent)
            sent += 1
    rate = sent / (time.monotonic() - began)
    latencies.sort()
    return {"rate": rate, "p50Ms": latencies[sent // 2], "p99Ms": latencies[sent * 99 // 100]}


while node.getStatus()["leader"] != node.selfNode:
    time.sleep(0.2)
write_for(plan["warmUpMs"] / 1000)
print(json.dumps(write_for(plan["ms"] / 1000)), flush=True)
