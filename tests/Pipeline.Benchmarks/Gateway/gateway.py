"""Times queries with psycopg, from execute to the last Python row: one JSON request per input line, one result per request."""
import json
import statistics
import sys
import time

import psycopg

connections = {}
print("ready", psycopg.__version__, flush=True)
for line in sys.stdin:
    request = json.loads(line)
    if request["url"] not in connections:
        connections[request["url"]] = psycopg.connect(request["url"], autocommit=True, prepare_threshold=None)
    times, rows = [], []
    for _ in range(request["repeats"]):
        rows = None
        began = time.perf_counter()
        cursor = connections[request["url"]].execute(request["sql"])
        rows = cursor.fetchall() if cursor.description else []
        times.append((time.perf_counter() - began) * 1000)
    checksum = sum(hash(row) for row in rows)
    rows = cursor = None
    print("gateway-result", statistics.median(times), checksum, flush=True)
