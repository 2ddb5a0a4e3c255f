#!/usr/bin/env bash
# The later build of version 1.0 (commit 6c26e0a), which wrote Delta tables: see README.md.
set -u
# The region that the policy allows; and nothing may expire, however late this runs (hubs allow a year at most).
export PipelineRegion=westeurope PipelineDatasetRetention=3650d PipelineJobRetention=3650d Pipeline__EventHubs__Port=0 Pipeline__EventHubs__KafkaPort=0
for hub in events trades flights; do export "Pipeline__EventHubs__Hubs__${hub}__RetentionHours=8760"; done
export PORT=${PORT:-7899} T=$(mktemp -d)
pipeline serve --port "$PORT" >"$T/serve.log" 2>&1 &
shell=$!
stop() {
  pid=$(python3 -c "import json; print(json.load(open('.pipeline/app.json'))['processId'])" 2>/dev/null) || pid=$shell
  kill "$pid" 2>/dev/null; wait "$shell" 2>/dev/null; rm -rf "$T"
}
trap stop EXIT
for _ in $(seq 300); do
  grep -q '^Serving' "$T/serve.log" && break
  kill -0 "$shell" 2>/dev/null || { echo "FAIL: serve has ended"; tail -5 "$T/serve.log"; exit 1; }
  sleep 1
done

facts() { python3 - "$1" <<'PY'
import hashlib, json, os, socket, struct, re, sys, time, urllib.request, urllib.error
KEY = json.load(open('.pipeline/keys.json'))['function']
ANNA = 'zihYoUMySClIwPHrnczoVHemzJsOlxTpdafDBPSB8DS'  # of this throw-away store only
opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
def raw(path, body=None, key=KEY):
    data = body if isinstance(body, (bytes, type(None))) else json.dumps(body).encode()
    return opener.open(urllib.request.Request(f"http://127.0.0.1:{os.environ['PORT']}/api/{path}", data, {'x-functions-key': key}), timeout=180).read()
def get(*a, **k): return json.loads(raw(*a, **k))
def digest(b): return hashlib.sha256(b).hexdigest()[:16]
def lines(b): return ' | '.join(b.decode().splitlines())
def sql(q): return lines(raw('query?format=csv', {'query': q}))
def fact(name, f):
    try: print(f'{name}: {f()}')
    except urllib.error.HTTPError as e: print(f'{name}: HTTP {e.code} {e.read()[:200]!r}')
    except Exception as e: print(f'{name}: {e!r}')
def job(i):
    j = get(f'jobs/{i}')
    if j['status'] != 'Completed': return f"{j['kind']} {j['status']}, names 'Nord': {'Nord' in json.dumps(j.get('error'))}"
    b = raw(f'jobs/{i}/result?format=csv')
    return f"{j['kind']} {j['status']} {digest(b)} {len(b.splitlines())} lines"
def ran(spec):
    i = get('jobs', spec)['id']
    while get(f'jobs/{i}?waitSeconds=30')['status'] in ('Pending', 'Running'): pass
    return lines(raw(f'jobs/{i}/result?format=csv'))
def stream(n):
    s = get(f'streams/{n}/state'); c = s['counters']
    return f"{s['status']} generation {s['generation']}, {c['events']} events, {c['late']} late, {c['lost']} lost, {len(s['alarms'])} alarms"
def until(f, wanted):
    for _ in range(120):
        try:
            if f() == wanted: break
        except urllib.error.HTTPError: pass
        time.sleep(1)
    return f()
def audit():
    r = get('audit?top=1000'); r = [x for x in r['records'] if x['number'] <= 277]
    return f"{len(r)} records " + digest(json.dumps([[x['number'], x.get('previous'), x['entry'].get('who'), x['entry']['what']] for x in r]).encode())
def kafka():
    log = open(os.environ['T'] + '/serve.log').read(); key = open('.pipeline/eventhubs.key').read().strip()
    s = socket.create_connection(('127.0.0.1', int(re.search(r'Kafka clients at localhost:(\d+)', log).group(1))), 60); f = s.makefile('rb')
    text = lambda t: struct.pack('>h', len(t)) + t.encode()
    def ask(api, version, body):
        m = struct.pack('>hhi', api, version, 1) + text('check') + body; s.sendall(struct.pack('>i', len(m)) + m)
        return f.read(struct.unpack('>i', f.read(4))[0])[4:]
    ask(17, 1, text('PLAIN'))
    secret = f'\0$ConnectionString\0Endpoint=sb://localhost;SharedAccessKeyName=RootManageSharedAccessKey;SharedAccessKey={key};UseDevelopmentEmulator=true;'.encode()
    ask(36, 0, struct.pack('>i', len(secret)) + secret)
    a = ask(9, 2, text('billing') + struct.pack('>i', 1) + text('trades') + struct.pack('>5i', 4, 0, 1, 2, 3))[16:-2]; offsets = []
    while a:
        _, offset, n = struct.unpack('>iqh', a[:14]); offsets.append(offset); a = a[16 + max(n, 0):]
    return offsets
if sys.argv[1] == 'before':
    for i in ('batch-1', 'batch-failed', 'append-12', 'training-1', 'scoring-1', 'simulation-1', 'grid-1', 'totals-1'): fact(f'job {i}', lambda: job(i))
    for i in ('inbox-332a4ea930df6a64163c5239', '20261225-222200-hfa6z2z6'): fact(f'job {i}', lambda: '{kind} {status}'.format(**get(f'jobs/{i}')))
    fact('report of the erasure is valid', lambda: get('subjects/verify', raw('jobs/20261225-222200-hfa6z2z6/artifacts/report.json'))['valid'])
    fact('animation', lambda: digest(raw('jobs/simulation-1/artifacts/animation.png')))
    fact('sales', lambda: sql('select *, typeof(amount) as a, typeof(day) as d, typeof(zip) as z from sales order by id'))
    fact('sales retention', lambda: '{column} {keep}'.format(**get('datasets/sales/retention')))
    fact('copied', lambda: sql('from copied order by id'))
    fact('orders', lambda: sql('from orders order by id'))
    fact('versions', lambda: sql('select count(*) as n, sum(n)::bigint as total from versions'))
    for v in (0, 5, 101): fact(f'versions at {v}', lambda: ran({'kind': 'batch', 'name': 'check', 'tables': {'t': {'dataset': 'versions', 'version': v}}, 'query': 'select count(*) as n, sum(n)::bigint as total from t'}))
    fact('people', lambda: get('datasets/people/pseudonyms')['columns'])
    for who in ('anna', 'dora'): fact(f'pseudonym of {who} finds', lambda: sql("select name from people where email = '%s'" % get('pseudonyms', {'value': who + '@example.org'})['pseudonym']))
    for d in ('airports', 'by-state'): fact(f'policy of {d}', lambda: sorted(get(f'datasets/{d}/policy')['regions']))
    fact('airports', lambda: sql('select count(*) as n from airports'))
    fact('digits-scored', lambda: sql('select count(*) as n, count(*) filter (where prediction::int = label) as hits from "digits-scored"'))
    fact('model weights', lambda: digest(raw('models/digits/1/files/model.safetensors')))
    fact('model predicts', lambda: ran({'kind': 'batch', 'name': 'check', 'tables': {'t': 'digits-test'}, 'query': 'select pixels, label from t', 'score': {'model': 'digits'}, 'output': {'dataset': 'again'}}) and sql('select count(*) filter (where prediction::int = label) as hits from again'))
    fact('user', lambda: [(u['name'], u['role']) for u in get('users')['users']])
    fact("anna's key reads", lambda: get('datasets/sales', key=ANNA)['name'])
    fact('schedule', lambda: '{status} {schedule} {timeZone}'.format(**get('schedules/nightly')))
    fact('release', lambda: '{dataset} to {to}'.format(**get('releases/visits-by-ward')))
    fact('audit', audit)
    fact('kafka offsets of billing', kafka)
    for n in ('paid', 'open-windows'): fact(f'stream {n}', lambda: stream(n))
else:
    # Eight orders have waited for their payments in the join's state; twelve pairs were in an open window.
    fact('paid after 8 payments', lambda: until(lambda: stream('paid'), 'Running generation 1, 40 events, 0 late, 0 lost, 0 alarms'))
    time.sleep(3)
    for n in ('paid', 'open-windows'): fact(f'flush {n}', lambda: raw(f'streams/{n}/flush', b'') is not None)
    fact('paid', lambda: until(lambda: sql('select region, pairs, amount from paid order by region'), 'region,pairs,amount | n,10,100 | s,10,110'))
    fact('hourly', lambda: until(lambda: sql('select count(*) as n, sum(trades)::bigint as trades from hourly'), 'n,trades | 123,300'))
PY
}
{
  facts before
  pipeline audit verify -q >/dev/null 2>&1; echo "audit verify: exit $?"
  for i in 12 13 14 15 16 17 18 19; do echo "{\"order_id\":$i,\"amount\":$((i + 1)),\"paid_at\":\"2026-12-01T10:$((i + 5)):00Z\"}"; done >"$T/pay.jsonl"
  pipeline send flights "$T/pay.jsonl" -q >/dev/null 2>&1; echo "send: exit $?"
  facts after
} >"$T/seen"
diff -u --label recorded --label seen - "$T/seen" <<'FACTS'
job batch-1: batch Completed dc888fb103c24b70 11 lines
job batch-failed: batch Failed, names 'Nord': True
job append-12: batch Completed 1848233f07eadcf2 4 lines
job training-1: training Completed 7d06474f5632fe94 4 lines
job scoring-1: scoring Completed de163d6ad502f553 998 lines
job simulation-1: simulation Completed 4b5008047e4df7a5 6 lines
job grid-1: grid Completed f4ec1816e1f7cfe5 41 lines
job totals-1: totals Completed 1dcfab9bfd91f338 3 lines
job inbox-332a4ea930df6a64163c5239: import Completed
job 20261225-222200-hfa6z2z6: subject Completed
report of the erasure is valid: True
animation: 402e95adbbb67279
sales: id,region,amount,day,zip,a,d,z | 1,Nord,10.5,2026-12-01,01067,DOUBLE,DATE,VARCHAR | 2,Süd,5.25,2026-12-02,80331,DOUBLE,DATE,VARCHAR | 3,Nord,2.0,2026-12-03,20095,DOUBLE,DATE,VARCHAR
sales retention: day 36500d
copied: id,city | 1,Bonn | 2,Köln
orders: id,email,total | 1,anna@example.org,12 | 2,bob@example.org,7 | 3,anna@example.org,30
versions: n,total | 127,55192
versions at 0: n,total | 3,36
versions at 5: n,total | 18,666
versions at 101: n,total | 123,51132
people: ['email']
pseudonym of anna finds: name | Anna
pseudonym of dora finds: name
policy of airports: ['northeurope', 'westeurope']
policy of by-state: ['northeurope', 'westeurope']
airports: n | 3376
digits-scored: n,hits | 997,919
model weights: 5909c7bab051dc42
model predicts: hits | 919
user: [('anna', 'submitter')]
anna's key reads: sales
schedule: Paused 0 6 * * * Europe/Berlin
release: visits to ['westeurope']
audit: 277 records 7341775e092c9752
kafka offsets of billing: [84, 114, 58, 44]
stream paid: Running generation 1, 32 events, 0 late, 0 lost, 0 alarms
stream open-windows: Running generation 1, 300 events, 0 late, 0 lost, 0 alarms
audit verify: exit 0
send: exit 0
paid after 8 payments: Running generation 1, 40 events, 0 late, 0 lost, 0 alarms
flush paid: True
flush open-windows: True
paid: region,pairs,amount | n,10,100 | s,10,110
hourly: n,trades | 123,300
FACTS
