#!/usr/bin/env bash
# Version 1.3 (commit 335a1203): see README.md.
export NO_COLOR=1 PipelineDatasetRetention=3650d PipelineJobRetention=3650d Pipeline__EventHubs__Port=0 Pipeline__EventHubs__KafkaPort=0 PipelineConnections__lake__directory=lake
mkdir -p lake/inbox; port=${SQL_PORT:-7897}; pipeline serve --port 0 --postgres-port "$port" >serve.log 2>&1 & app=$!; trap 'kill $app; wait $app; rm serve.log' EXIT
for _ in $(seq 240); do grep -q ^Serving serve.log && break; sleep 0.5; done
q() { pipeline query "$1" -o csv -q 2>&1 | tr -d '\r' | tail -n +2 | paste -sd' '; }
as() { PGPASSWORD=$(cat "$1.key") psql -XAt -h 127.0.0.1 -p "$port" -U "$1" pipeline -c "$2" 2>/dev/null | paste -sd' '; }
try() { pipeline query "$1" -q >/dev/null 2>&1 && echo accepted || echo rejected; }
click() { printf '{"page":"%s","time":"2026-12-31T08:%s:00Z"}\n' "$@" | pipeline send clicks - -q >/dev/null; }
settle() { sleep 12; for s in per_page keyed; do pipeline stream flush $s -q >/dev/null; done; sleep 4; }
if [ "$1" = make ]; then
  for u in writer viewer other; do pipeline users add $u --role submitter > $u.key; done; pipeline groups add people viewer
  pipeline hubs create clicks --partitions 2 --retention-hours 8760; click a 01 b 02 a 03; printf 'id,x\n1,1.50\n' > lake/inbox/1.csv
  for s in "create schema hr" "create table hr.pay (id int primary key, who varchar not null, pay int default 7 check (pay > 0))" "comment on table hr.pay is 'monthly'" \
    "insert into hr.pay values (1, 'viewer', 10), (2, 'writer', 21)" "create view masked as select id, case when is_member('people') then pay end as pay from hr.pay" \
    "grant modify on schema hr to writer" "grant select on masked to group people" "grant select on masked to other" \
    "create materialized view total schedule every 1 day freshness '2 days' as select sum(pay)::bigint pay from hr.pay" \
    "create table loaded (id int, x decimal(8,2))" "copy into loaded from 'lake:inbox'" "create source clicks with (hub = 'clicks', event_time = 'time')" \
    "create materialized view per_page as select page, count(*) n from clicks group by page" \
    "create materialized view keyed with (key = ('page')) as select page, count(distinct time) n from clicks group by page"; do echo "$s: $(try "$s")"; done
  as writer "create view hr.halves as select id, pay / 2 as half from hr.pay"
  { echo x,kind; for i in $(seq 200); do echo "$i,$([ "$i" -gt 100 ] && echo high || echo low)"; done; } > sizes.csv; printf 'x\n3\n190\n' > new.csv
  pipeline train sizes.csv --label kind --model trees -q; settle
  exit
fi
{
  echo "grants: $(as writer 'select sum(pay) from hr.pay'); $(as viewer 'select * from masked order by 1'); $(as other 'select * from masked order by 1'); closed: [$(as other 'select * from hr.pay')]"
  echo "rules: $(try "insert into hr.pay values (1, 'x', 1)") $(try "insert into hr.pay values (3, null, 1)") $(try "insert into hr.pay values (3, 'x', 0)") $(try "insert into hr.pay (id, who) values (3, 'x')")"
  q "refresh materialized view total" >/dev/null; echo "views: $(q 'from total'); $(q 'from hr.halves order by id'); schedules: $(pipeline schedules -o csv | grep -c total)"
  printf 'id,x\n2,2.25\n' > lake/inbox/2.csv; q "copy into loaded from 'lake:inbox'" >/dev/null; echo "loaded: $(q 'from loaded order by id')"
  echo "model: $(pipeline predict sizes new.csv -o csv -q 2>/dev/null | tr -d '\r' | tail -n +2 | cut -d, -f1,2 | paste -sd' ')"
  click a 03 c 04; settle; echo "live: $(q 'select page, n from per_page order by 1'); $(q 'select page, n from keyed order by 1')"
  echo "audit: $(pipeline audit verify -q >/dev/null 2>&1 && echo intact)"
} > seen
diff -u --label recorded --label seen - seen <<'FACTS'
grants: 31; 1|10 2|21; 1| 2|; closed: []
rules: rejected rejected rejected accepted
views: 38; 1,5 2,10 3,3; schedules: 1
loaded: 1,1.50 2,2.25
model: 3,low 190,high
live: a,3 b,1 c,1; a,2 b,1 c,1
audit: intact
FACTS
