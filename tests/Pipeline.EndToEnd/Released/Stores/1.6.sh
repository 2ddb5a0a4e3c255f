#!/usr/bin/env bash
# Version 1.6 (commit b590cafc): see README.md.
export NO_COLOR=1 PipelineDatasetRetention=3650d PipelineJobRetention=3650d Pipeline__EventHubs__Port=0 Pipeline__EventHubs__KafkaPort=0
pipeline serve --port "${PORT:-7895}" >serve.log 2>&1 & app=$!; trap 'kill $app; wait $app; rm serve.log' EXIT
for _ in $(seq 480); do grep -q ^Serving serve.log && break; sleep 0.5; done
q() { pipeline query "$1" -o csv -q 2>>errors | tr -d '\r' | tail -n +2 | paste -sd' '; }
till=.pipeline/store/datasets/till
copy() { mkdir -p "$(dirname "$till/$1")"; printf "$2" > "$till/$1"; }
arrived() { for _ in $(seq 60); do [ "$(q 'select sum(amount) from till')" = "$1" ] && break; sleep 2; done; }
# send HUB ID MINUTE…: an event for each pair
send() { printf '{"id":%s,"time":"2027-01-04T08:%s:00Z"}\n' "${@:2}" | pipeline send "$1" - -q >/dev/null; q flush >/dev/null; }
if [ "$1" = make ]; then
  for hub in orders payments; do
    pipeline hubs create $hub --partitions 1 --retention-hours 8760
    q "create source $hub (id int, time timestamp) with (hub = '$hub', event_time = 'time')"
  done
  for s in "create table till (day date, amount decimal(9,2))" \
    "create materialized view paid as select o.id, p.time from orders o join payments p on o.id = p.id and p.time between o.time and o.time + interval 30 minutes" \
    "create materialized view large as select id, time from orders where id > 1" \
    "create materialized view tens as select window_start, count(*) n, sum(id)::int total from large group by tumble(time, '10 minutes')" \
    "create materialized view seen as select count(distinct id) ids, max(id) top from orders"; do q "$s"; done
  send orders 1 01 2 02 3 11 4 12; send payments 1 05
  copy a/1.csv 'day,amount\n2026-11-02,1.50\n'; copy a/2.csv 'day,amount\n2026-11-03,10.00\n'; copy b/bad.csv 'day,amount\nsoon,much\n'; arrived 11.50
  q "create table november as select sum(amount) total from till where last_day(day) = '2026-11-30'; alter table november set tblproperties ('pipeline.closed' = 'true')"
  pipeline pools add lab --label gpu --region local >/dev/null; cat errors; rm errors
  exit
fi
{
  copy a/2.csv 'day,amount\n2026-11-03,20.00\n'; copy b/bad.csv 'day,amount\n2026-12-01,100.00\n'; arrived 121.50
  echo "corrected: $(q 'select sum(amount) from till'); closed: $(q 'delete from november' >/dev/null; q 'from november')"
  echo "its files: $(q "select file_name, later_change from information_schema.closed_files where is_included order by 1")"
  send orders 4 24 5 25 6 45; send payments 3 20
  echo "join: $(q 'select id from paid order by 1'); windows: $(q 'select minute(window_start), n, total from tens where minute(window_start) < 20 order by 1'); distinct: $(q 'select ids, top from seen')"
  echo "pools: $(pipeline pools -o csv | tr -d '\r' | tail -n +2 | cut -d, -f1-3); audit: $(pipeline audit verify -q >/dev/null 2>&1 && echo intact)"
} > seen
diff -u --label recorded --label seen - seen <<'FACTS'
corrected: 121.50; closed: 11.50
its files: a/1.csv, a/2.csv,replaced
join: 1 3; windows: 0,1,2 10,2,7; distinct: 6,6
pools: lab,gpu,local; audit: intact
FACTS
