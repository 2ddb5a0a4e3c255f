#!/usr/bin/env bash
# Version 1.2 (commit 044c48c7): see README.md.
export NO_COLOR=1 PipelineDatasetRetention=3650d PipelineJobRetention=3650d Pipeline__EventHubs__Port=0 Pipeline__EventHubs__KafkaPort=0 PipelineCommandRole=submitter
port=${SQL_PORT:-7898}; pipeline serve --port 0 --sql-port "$port" >serve.log 2>&1 & app=$!; trap 'kill $app; wait $app; rm serve.log' EXIT
for _ in $(seq 240); do grep -q ^Serving serve.log && break; sleep 0.5; done
q() { pipeline query "$1" -o csv -q 2>&1 | tr -d '\r' | tail -n +2 | paste -sd' '; }
change() { echo "{\"op\":\"$1\",\"$2\":$3}"; }
settle() { sleep 8; for s in revenue latest weights; do pipeline stream flush $s -q >/dev/null; done; sleep 3; }
if [ "$1" = make ]; then
  q "create table sales as select i::int id, (i % 3)::int shop, (i * 7 % 10)::int x, 'old' note from range(20) t(i)"
  for s in "alter table sales drop column note" "alter table sales rename column x to qty" "alter table sales cluster by (id)" "optimize sales" \
    "create view halves as select id, qty / 2 as half from sales where id < 3" "create materialized view big as from sales where qty > 4" \
    "create materialized view by_shop as select shop, sum(qty)::bigint qty from big group by shop" \
    "create table \"Twin\" as select 1 n" "create table twin as select 2 n" "create table \"hr.staff\" as select 3 n"; do q "$s"; done
  pipeline users add notebook --role analyst -o json | python3 -c "import json,sys; print(json.load(sys.stdin)['key'])" > analyst.key
  mkdir in; echo one > in/a.txt; echo two > in/b.txt
  pipeline exec --each 'in/*.txt' --stdout 'out/{stem}.txt' -- rev '{file}'; rm -r out
  pipeline jobs -o json | python3 -c "import json,sys; d=json.load(sys.stdin); print(next(j['id'] for j in (d if isinstance(d,list) else d['jobs']) if j['kind']=='command'))" > command.id
  for h in orders shops; do pipeline hubs create $h --partitions 2 --retention-hours 8760; done
  head='"hub":"orders","from":"earliest","format":"debezium","columns":{"id":"BIGINT","shop":"BIGINT","x":"DOUBLE"}'
  echo "{$head,\"primaryKey\":[\"id\"],\"join\":{\"shops\":{\"hub\":\"shops\",\"format\":\"debezium\",\"columns\":{\"id\":\"BIGINT\",\"region\":\"VARCHAR\"},\"primaryKey\":[\"id\"]}},
    \"query\":\"select region, max(x) as top, count(*) as n from orders o left join shops s on s.id = o.shop group by region\",\"sinks\":[{\"dataset\":\"revenue\",\"key\":[\"region\"]}]}" > revenue.json
  echo "{$head,\"query\":\"select id, x from orders\",\"sinks\":[{\"dataset\":\"latest\",\"key\":[\"id\"]}]}" > latest.json
  echo "{$head,\"query\":\"select shop, sum(x) as x from orders group by shop\",\"sinks\":[{\"dataset\":\"weights\"}]}" > weights.json
  for s in revenue latest weights; do pipeline stream apply $s.json; done
  change c after '{"id":1,"region":"north"}' | pipeline send shops - --partition-key op
  for i in 1 2 3 4; do change c after "{\"id\":$i,\"shop\":$((i % 2)),\"x\":$i.5}"; done | pipeline send orders - --partition-key op; settle
  exit
fi
streams() { echo "$(q 'select region, top, n from revenue order by all'); $(q 'select id, x from latest order by id'); $(q 'select shop, x from weights order by shop')"; }
{
  echo "views: $(q 'from halves order by id'); $(q 'from by_shop order by shop'); version 0: $(q 'select count(note), sum(x) from sales at (version => 0)')"
  q "insert into sales values (20, 1, 100)" >/dev/null; q "refresh materialized view by_shop" >/dev/null; echo "after an insert: $(q 'from by_shop order by shop')"
  echo "names: $(q 'from "Twin"') $(q 'from "twin"') $(q 'from "hr.staff"')"
  echo "analyst: $(PGPASSWORD=$(cat analyst.key) psql -XAt -h 127.0.0.1 -p "$port" -U notebook pipeline -c 'select count(*) / 2 from sales' 2>/dev/null)"
  pipeline result "$(cat command.id)" --files got -q >/dev/null; echo "artifacts: $(cat got/out/*.txt | paste -sd' ')"
  echo "streams: $(streams)"
  for s in revenue latest weights; do pipeline stream apply $s.json -q >/dev/null; done
  change c after '{"id":0,"region":"south"}' | pipeline send shops - --partition-key op -q >/dev/null
  change d before '{"id":4,"shop":0,"x":4.5}' | pipeline send orders - --partition-key op -q >/dev/null; settle
  echo "after two changes: $(streams)"
} > seen
diff -u --label recorded --label seen - seen <<'FACTS'
views: 0,0.0 1,3.5 2,2.0; 0,11 1,24 2,35; version 0: 20,90
after an insert: 0,11 1,124 2,35
names: 1 2 3
analyst: 10.5
artifacts: eno owt
streams: north,3.5,2 ,4.5,2; 1,1.5 2,2.5 3,3.5 4,4.5; 0,7.0 1,5.0
after two changes: north,3.5,2 south,2.5,1; 1,1.5 2,2.5 3,3.5; 0,2.5 1,5.0
FACTS
