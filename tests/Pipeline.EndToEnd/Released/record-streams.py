"""Records a store with running streams of every kind, for ReleasedStreamTests.

Usage: python3 record-streams.py VERSION COMMAND...    where COMMAND runs `pipeline` of that version.

The streams read the first half of their events, and are not flushed. The archive also has the second half, the table `expected` with the
rows of the same queries as batch queries over all events, and `differences.sql`, which compares the sinks with that table.
"""
import json
import os
import pathlib
import subprocess
import sys
import tempfile
import time

version, command = sys.argv[1], sys.argv[2:]
archive = pathlib.Path(__file__).resolve().parent / f"streams-{version}.tar.gz"
COLUMNS = {"id": "BIGINT", "k": "BIGINT", "x": "DOUBLE", "t": "TIMESTAMP"}
CLICKS = {"hub": "clicks", "columns": COLUMNS, "eventTime": "t"}
CHANGES = {"hub": "orders", "columns": COLUMNS, "format": "debezium"}
TABLE = {**CHANGES, "primaryKey": ["id"]}
RATES = {**TABLE, "hub": "rates", "primaryKey": ["k"], "eventTime": "t"}
PAIRS = "clicks p join clicks q on p.k = q.k and q.t between p.t and p.t + interval 2 minutes"
MINUTES = "select k, window_start as s, count(*) as n from clicks group by k, tumble(t, '2 minutes')"
STREAMS = {
    "plain": (CLICKS, "select id as a, x * 2 as b from clicks where k > 0"),
    "windows": (CLICKS, "select k as a, avg(x) + count(distinct id % 3) as b from clicks group by hop(t, '5m', '10m'), k"),
    "sessions": (CLICKS, "select k as a, count(*) as b from clicks group by k, session(t, '5 minutes')"),
    "cascaded": (CLICKS, f"select k as a, max(n) + sum(n) as b from ({MINUTES}) group by k, tumble(s, '1 hour')"),
    "totals": (CLICKS, "select k as a, sum(x) + arg_max(id, t) as b from clicks group by k"),
    "ranks": (CLICKS, "select k as a, max(n) as b from (select k, id % 2, sum(x) as n from clicks group by 1, 2) group by k"),
    "previous": (CLICKS, "select id as a, lag(x) over (partition by k order by t) as b from clicks"),
    "pairs": (CLICKS, f"select p.id as a, q.id as b from {PAIRS}"),
    "pair_windows": (CLICKS, f"select p.k as a, count(*) as b from {PAIRS} group by p.k, tumble(p.t, '1 hour')"),
    "pair_totals": (CLICKS, f"select p.k as a, count(*) as b from {PAIRS} group by p.k"),
    "sums": (CHANGES, "select k as a, sum(x) + count(*) as b from orders group by k"),
    "keyless": (CHANGES, "select id as a, x as b from orders"),
    "copied": (TABLE, "select id as a, x as b from orders"),
    "largest": (TABLE, "select id as a, x as b from orders qualify row_number() over (partition by k order by x desc) <= 2"),
}
if version != "1.1":
    STREAMS |= {
        "latest": (CLICKS, "select k as a, id as b from clicks qualify row_number() over (partition by k order by t desc) <= 6"),
        "window_join": (CLICKS, f"select p.k as a, q.n as b from ({MINUTES}) p join ({MINUTES}) q on p.s = q.s and p.k = q.k + 1"),
        "joined": ({**CLICKS, "join": {"orders": TABLE}}, "select id as a, c.x + o.x as b from clicks c join orders o using (id)"),
        "temporal": ({**CLICKS, "join": {"rates": RATES}},
                     "select c.id as a, r.x as b from clicks c asof join rates r on c.k = r.k and c.t >= r.t"),
    }


def row(number, x):
    return {"id": number, "k": number % 5, "x": x, "t": f"2026-01-31 10:{number // 4:02}:{number % 4 * 15:02}"}


def run(*arguments):
    subprocess.run([*command, *arguments, "-q"], check=True, stdout=subprocess.DEVNULL)


def write(name, events):
    pathlib.Path(name).write_text("".join(json.dumps(event) + "\n" for event in events))
    return name


def values(rows):
    return "values " + ", ".join("({id}, {k}, {x}::double, timestamp '{t}')".format(**one) for one in rows)


clicks = [row(i, i / 4) for i in range(40)]
orders = [row(i, i / 2) for i in range(20)]
updated = [row(i, 100.5 - i) for i in range(15)]
rates = [row(i, i + 0.5) for i in range(5)]
os.chdir(tempfile.mkdtemp())
os.environ.update(Pipeline__EventHubs__Port="0", Pipeline__EventHubs__KafkaPort="0", PipelineStreamCommitInterval="0")
with subprocess.Popen([*command, "serve", "--port", "0"], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as app:
    try:
        next(line for line in app.stdout if line.startswith("Serving"))
        inserts = {hub: [{"k": one["k"], "op": "c", "after": one} for one in rows] for hub, rows in [("orders", orders), ("rates", rates)]}
        for hub, events in {"clicks": clicks[:20], **inserts}.items():
            run("hubs", "create", hub, "--partitions", "1", "--retention-hours", "8760")
            run("send", hub, write("first.jsonl", events))
        for name, (source, query) in STREAMS.items():
            sink = {"dataset": name, **({"key": ["a"]} if source["hub"] == "orders" or name == "totals" else {})}
            run("stream", "apply", write(f"{name}.json", [{**source, "from": "earliest", "query": query, "sinks": [sink]}]))
        tables = {"clicks": clicks, "orders": updated + orders[15:18], "rates": rates}
        ctes = ", ".join(f"{name}(id, k, x, t) as ({values(rows)})" for name, rows in tables.items())
        queries = " union all ".join(f"select '{name}' as name, a, b from ({query})" for name, (_, query) in STREAMS.items())
        run("query", f"create table expected as with {ctes} {queries}")
        time.sleep(6)
    finally:
        app.terminate()
        app.communicate()

os.remove("first.jsonl")
write("clicks.jsonl", clicks[20:])
write("orders.jsonl", [{"op": "u", "before": before, "after": after} for before, after in zip(orders, updated)]
      + [{"op": "d", "before": before} for before in orders[18:]])
sinks = " union all ".join(f"select '{name}', a, b, 1 from {name}" for name in STREAMS)
pathlib.Path("differences.sql").write_text(
    f"select name, a, b, sum(n) as surplus from (select *, -1 as n from expected union all {sinks}) group by all having surplus <> 0")
subprocess.run(["tar", "--format=posix", "--owner=0", "--group=0", "-czf", archive, "."], check=True)
