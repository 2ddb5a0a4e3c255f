#!/usr/bin/env bash
# Version 1.1 (commit 5a9cae4): see README.md.
export NO_COLOR=1 PipelineDatasetRetention=3650d PipelineJobRetention=3650d Pipeline__EventHubs__Port=0 Pipeline__EventHubs__KafkaPort=0
pipeline serve --port 0 >serve.log 2>&1 & app=$!; trap 'kill $app; wait $app; rm serve.log' EXIT
for _ in $(seq 240); do grep -q ^Serving serve.log && break; sleep 0.5; done
q() { pipeline query "$1" -o csv -q 2>&1 | tr -d '\r' | tail -n +2 | paste -sd' '; }
change() { echo "{\"op\":\"$1\",\"$2\":{\"id\":$3,\"shop\":\"$4\",\"x\":$5}}"; }
settle() { sleep 5; pipeline stream flush top -q >/dev/null; pipeline stream flush sums -q >/dev/null; sleep 3; }
if [ "$1" = make ]; then
  cat > flow.json <<'E'
{"kind":"workflow","name":"nightly","steps":{
 "load":{"tables":{"fresh":{"dataset":"raw","incremental":true}},"query":"merge into stock t using fresh s on t.id = s.id when matched then update set qty = t.qty + s.qty when not matched then insert values (s.id, s.qty)"},
 "total":{"tables":{"stock":"stock"},"query":"select sum(qty)::bigint as qty from stock","output":{"dataset":"total","mode":"replace"}}}}
E
  printf 'id,qty\n1,5\n2,7\n' > a.csv; printf 'id,qty\n2,1\n3,4\n' > b.csv; printf 'id,qty\n1,100\n4,2\n' > c.csv
  q "create table stock (id bigint, qty bigint)"; for f in a b; do pipeline upload $f.csv raw -q; pipeline run flow.json -q; done
  echo '{"kind":"batch","name":"copy","tables":{"r":"watched"},"query":"select count(*) as n from r","output":{"dataset":"counted","mode":"replace"}}' > sub.json
  pipeline upload a.csv watched -q; pipeline subscriptions add sub.json
  echo '{"kind":"batch","name":"friday-13","schedule":"0 0 13 * 5","query":"select 1 as one"}' | pipeline submit -; pipeline schedules pause friday-13
  python3 -c "
print('at,size,town,price')
for i in range(300): print(f'2026-0{i % 3 + 1}-{i % 27 + 1:02} 10:00:00,{i % 17},t{i % 4},{3 * (i % 17) + i % 4}')" > homes.csv
  pipeline train homes.csv --label price -q; head -n 3 homes.csv > new.csv
  pipeline hubs create orders --partitions 2 --retention-hours 8760
  head='"hub":"orders","from":"earliest","format":"debezium","columns":{"id":"BIGINT","shop":"VARCHAR","x":"BIGINT"},"primaryKey":["id"]'
  echo "{$head,\"query\":\"select shop, id, x from orders qualify row_number() over (partition by shop order by x desc, id) <= 2\",\"sinks\":[{\"dataset\":\"top\",\"key\":[\"id\"]}]}" > top.json
  echo "{$head,\"query\":\"select shop, sum(x)::bigint as x from orders group by shop\",\"sinks\":[{\"dataset\":\"sums\"}]}" > sums.json
  pipeline stream apply top.json; pipeline stream apply sums.json
  for i in 1 2 3 4; do change c after $i north $((10 * i)); done | pipeline send orders - --partition-key op; settle
  exit
fi
{
  echo "stock: $(q 'from stock order by id'); version 1: $(q 'from stock at (version => 1) order by id'); total: $(q 'from total')"
  pipeline upload c.csv raw -q >/dev/null; pipeline run flow.json -q >/dev/null; echo "after the next file: $(q 'from stock order by id'); total: $(q 'from total')"
  pipeline upload b.csv watched -q >/dev/null; for _ in $(seq 30); do [ "$(q 'from counted')" = 4 ] && break; sleep 1; done; echo "subscription: $(q 'from counted')"
  echo "schedule: $(pipeline schedules friday-13 -o json -q | python3 -c "import json,sys; s=json.load(sys.stdin); print(s['status'], s['schedule'])")"
  echo "model: $(pipeline predict homes new.csv -o csv -q | tr -d '\r' | awk -F, 'NR > 1 {printf "%.2f ", $NF}')"
  echo "streams: $(q 'select id, x from top order by id'); $(q 'from sums')"
  change d before 4 north 40 | pipeline send orders - --partition-key op -q >/dev/null; settle
  echo "after a delete: $(q 'select id, x from top order by id'); $(q 'from sums')"
} > seen
diff -u --label recorded --label seen - seen <<'FACTS'
stock: 1,5 2,8 3,4; version 1: 1,5 2,7; total: 17
after the next file: 1,105 2,8 3,4 4,2; total: 119
subscription: 4
schedule: Paused 0 0 13 * 5
model: 0.21 3.89 
streams: 3,30 4,40; north,100
after a delete: 2,20 3,30; north,60
FACTS
