#!/usr/bin/env bash
# Version 1.4 (commit ac257af7): see README.md.
export NO_COLOR=1 PipelineDatasetRetention=3650d PipelineJobRetention=3650d Pipeline__EventHubs__Port=0 Pipeline__EventHubs__KafkaPort=0
port=${SQL_PORT:-7897}; pipeline serve --port 0 --postgres-port "$port" >serve.log 2>&1 & app=$!; trap 'kill $app; wait $app; rm serve.log' EXIT
for _ in $(seq 480); do grep -q ^Serving serve.log && break; sleep 0.5; done
q() { pipeline query "$1" -o csv -q 2>&1 | tr -d '\r' | tail -n +2 | paste -sd' '; }
as() { PGPASSWORD=$(cat "$1.key") psql -XAtq -h 127.0.0.1 -p "$port" -U "$1" pipeline -c "$2" 2>/dev/null | paste -sd' '; }
click() { printf '{"page":"%s"}\n' "$@" | pipeline send clicks - -q >/dev/null; q flush >/dev/null; }
copy() { mkdir -p .pipeline/store/datasets/copied; printf "$2" > ".pipeline/store/datasets/copied/$1"; }
arrived() { for _ in $(seq 60); do [ "$(q 'select sum(n) from copied')" = "$1" ] && break; sleep 2; done; }
if [ "$1" = make ]; then
  for u in writer viewer; do pipeline users add $u --role submitter > $u.key; done; pipeline hubs create clicks --partitions 2 --retention-hours 8760
  copy 1.csv 'n\n1\n2\n'; copy broken.parquet 'not parquet'
  for s in "create schema shop" "grant modify on schema shop to writer" "create table gone as select 7 n" "insert into gone values (8)" "drop table gone" \
    "create table first as select 1 n" "insert into first values (2)" "alter table first rename to second" "create source clicks (page varchar) with (hub = 'clicks')" \
    "create materialized view per_page as select page, count(*) n from clicks group by page" "create materialized view busy as select count(*) pages, max(n) n from per_page"; do q "$s"; done
  as writer "begin; create table shop.orders (id serial primary key, cents int); insert into shop.orders (cents) values (1005), (250);
    create table shop.notes as select 'a' as note; create view shop.fees as select id, round(cents / 1000.0, 2) as fee from shop.orders; commit"
  as writer "grant select on shop.fees to viewer"; click a b a; arrived 3
  exit
fi
{
  echo "identity is new: $(as writer 'insert into shop.orders (cents) values (15) returning id > 2'); $(as writer 'select * from shop.notes')"
  echo "fees: $(as viewer 'select fee from shop.fees order by id'); closed: [$(as viewer 'select * from shop.orders')]"
  q "undrop table gone" >/dev/null; echo "undropped: $(q 'from gone order by n'); renamed: $(q 'from second order by n'); its first version: $(q 'from second at (version => 0)')"
  copy 2.csv 'n\n10\n'; arrived 13; echo "copied: $(q 'from copied order by n'); listed: $(pipeline datasets 2>&1 | grep -c broken.parquet)"
  click a c; echo "live: $(q 'select page, n from per_page order by 1'); $(q 'select pages, n from busy')"
  echo "audit: $(pipeline audit verify -q >/dev/null 2>&1 && echo intact)"
} > seen
diff -u --label recorded --label seen - seen <<'FACTS'
identity is new: t; a
fees: 1.01 0.25 0.02; closed: []
undropped: 7 8; renamed: 1 2; its first version: 1
copied: 1 2 10; listed: 1
live: a,3 b,1 c,1; 3,3
audit: intact
FACTS
