#!/usr/bin/env bash
# Version 1.5 (commit 133de016): see README.md.
export NO_COLOR=1 PipelineDatasetRetention=3650d PipelineJobRetention=3650d Pipeline__EventHubs__Port=0 Pipeline__EventHubs__KafkaPort=0
port=${PORT:-7896}; pipeline serve --port "$port" >serve.log 2>&1 & app=$!; trap 'kill $app; wait $app; rm serve.log' EXIT
for _ in $(seq 480); do grep -q ^Serving serve.log && break; sleep 0.5; done
q() { pipeline query "$1" -o csv -q 2>/dev/null | tr -d '\r' | tail -n +2 | paste -sd' '; }
click() { printf '{"page":"%s"}\n' "$@" | pipeline send clicks - -q >/dev/null; q flush >/dev/null; }
till=.pipeline/store/datasets/till
copy() { mkdir -p "$(dirname "$till/$1")"; printf "$2" > "$till/$1"; }
arrived() { for _ in $(seq 60); do [ "$(q 'select sum(amount) from till')" = "$1" ] && break; sleep 2; done; }
# A subscriber whose rows and cursor are in subscriber.json.
follow() { python3 - "$port" <<'PY'
import json, os, sys, urllib.parse, urllib.request as rq
state = json.load(open('subscriber.json')) if os.path.exists('subscriber.json') else dict(cursor='', rows=[])
while True:
    url = f"http://127.0.0.1:{sys.argv[1]}/api/datasets/per_page/changes?cursor={urllib.parse.quote(state['cursor'])}"
    page = json.load(rq.urlopen(rq.Request(url, headers={'x-functions-key': json.load(open('.pipeline/keys.json'))['function']})))
    rows = [] if page['reset'] else state['rows']
    for row in page['deleted']: rows.remove(row)
    state = dict(cursor=page['cursor'], rows=rows + page['inserted'])
    if page['isConsistent']: break
json.dump(state, open('subscriber.json', 'w')); print(sorted(state['rows']))
PY
}
if [ "$1" = make ]; then
  pipeline hubs create clicks --partitions 2 --retention-hours 8760
  for s in "create table till (day date, amount decimal(9,2)) with (date_order = 'dmy', decimal = 'comma', exclude = '*.tmp')" \
    "create table reused as select 100 n" "insert into reused values (200)" "drop table reused" "create table reused as select 7 n" \
    "create table old as select 1 n" "insert into old values (2)" "alter table old rename to renamed" "create table old as select 3 n" \
    "create source clicks (page varchar) with (hub = 'clicks')" "create materialized view per_page as select page, count(*) n from clicks group by page" \
    "create materialized view per_count as select n, count(*) pages from per_page group by n" \
    "create materialized view kinds as select count(*) kinds, max(n) most from per_count"; do q "$s"; done
  copy a/1.csv 'day;amount\n02/11/2026;1,50\n'; copy a/2.csv 'day;amount\n03/11/2026;10,00\n'; copy b/1.csv 'day;amount\n04/11/2026;100,00\n'
  copy b/bad.csv 'day;amount\nsoon;much\n'; arrived 111.50
  q "create materialized view monthly check (total > 0) as select month(day) m, sum(amount) total from till group by all"
  click a b a; follow
  exit
fi
{
  echo "reused: $(q 'from reused'); renamed: $(q 'from renamed order by n'); its first version: $(q 'from renamed at (version => 0)'); old: $(q 'from old')"
  q "alter table reused rename to newer; undrop table reused" >/dev/null; echo "undropped: $(q 'from reused order by n')"
  mkdir -p $till/archive; mv $till/a/1.csv $till/archive/1.csv
  copy a/2.csv 'day;amount\n03/11/2026;20,00\n'; copy a/3.csv 'day;amount\n01/12/2026;1.000,00\n'; copy a/4.tmp 'day;amount\n01/12/2026;5,00\n'; arrived 1121.50
  q "refresh materialized view monthly" >/dev/null
  echo "moved, corrected and new: $(q 'from monthly order by m'); listed: $(pipeline datasets till 2>&1 | grep -q bad.csv && echo bad.csv)"
  click a c; echo "live: $(q 'select page, n from per_page order by 1'); $(q 'select n, pages from per_count order by 1'); $(q 'select kinds, most from kinds')"
  echo "subscriber: $(follow)"
  echo "audit: $(pipeline audit verify -q >/dev/null 2>&1 && echo intact)"
} > seen
diff -u --label recorded --label seen - seen <<'FACTS'
reused: 7; renamed: 1 2; its first version: 1; old: 3
undropped: 100 200
moved, corrected and new: 11,121.50 12,1000.00; listed: bad.csv
live: a,3 b,1 c,1; 1,2 3,1; 2,3
subscriber: [['a', 3], ['b', 1], ['c', 1]]
audit: intact
FACTS
