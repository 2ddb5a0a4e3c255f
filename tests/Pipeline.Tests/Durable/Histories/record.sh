#!/usr/bin/env bash
# Records how a version of the app runs its orchestrators: record.sh PROGRAM FILE [ORCHESTRATOR]
#   PROGRAM       Pipeline.Embedded as that version builds it
#   FILE          the SQL to write: its task hub, after one small job of each kind
#   ORCHESTRATOR  keep the histories of this one only
# With WORKER set to that version's Azure app, jobs run there and take the paths of several instances, such as claims on slots.
# Needs curl, jq, sqlite3 and faketime.
set -euo pipefail
program=$(realpath "$1")
file=$(realpath "$2")
only=${3:-}
worker=${WORKER:+$(realpath "$WORKER")}
here=$(dirname "$(realpath "$0")")
work=$(mktemp -d)
trap 'stop 2> /dev/null; rm -rf "$work"' EXIT
mkdir "$work/root"
ln -s "$here/../../../../samples/data" "$work/data"
cd "$work"

serve() { # [COMMAND…]
    "$@" "$program" serve --port 0 --root root ${worker:+--worker "$worker"} > serve.log 2>&1 &
    until [ -n "$(jq -r '.url // empty' root/app.json 2> /dev/null)" ]; do sleep 0.2; done
    url=$(jq -r .url root/app.json)
}

stop() {
    for app in root there; do
        if [ -e $app/app.json ]; then kill "$(jq -r .processId $app/app.json)"; fi
    done
    wait
}

run() { # SPEC [OPTION…]
    echo "$1" > spec.json
    "$program" run spec.json --root root --quiet "${@:2}" > answer.txt || cat answer.txt
}

post() { # KEY PATH [JSON]
    curl --silent --show-error --fail --request POST --header "x-functions-key: $(jq -r ".$1" root/keys.json)" \
        --header 'content-type: application/json' --data "${3:-}" "$url$2" > answer.txt
}

unfinished() {
    sqlite3 root/taskhub-pipeline.db 'select count(*) from instances where status not in (1, 3, 5)'
}

save() {
    # One of the two chunks, the large one, adds nothing. The paths in stack traces are those of whoever built the program.
    sqlite3 root/taskhub-pipeline.db "
        create temp table unwanted as select key from history group by key having count(*) > 500
            union select key from instances where '$only' not in ('', name);
        delete from history where key in unwanted; delete from payloads where key in unwanted; delete from instances where key in unwanted;
        vacuum;"
    {
        sqlite3 root/taskhub-pipeline.db .dump | sed -E 's# in /[^ ]*/functions/# in functions/#g'
        echo "PRAGMA user_version = $(sqlite3 root/taskhub-pipeline.db 'pragma user_version');"
    } > "$file"
    echo "$(wc -c < "$file") bytes: $(sqlite3 root/taskhub-pipeline.db "select group_concat(name || ' ' || n, ', ') from (select name, count(*) n from instances group by name)")"
}

# An app in another region, with totals that this one may have.
if "$program" release --help > /dev/null 2>&1; then
    PipelineRegion=westeurope PipelineReleaseKeys__eastus=$(printf %s a-key | sha256sum | cut -d ' ' -f 1) "$program" serve --port 0 --root there > there.log 2>&1 &
    until [ -n "$(jq -r '.url // empty' there/app.json 2> /dev/null)" ]; do sleep 0.2; done
    export PipelineRegion=eastus PipelineRegionApps__westeurope__key=a-key PipelineRegionApps__westeurope__url=$(jq -r .url there/app.json)
    seq 600 | awk 'BEGIN { print "patient,ward" } { print "p" $1 ",w" $1 % 3 }' > visits.csv
    "$program" upload visits.csv visits --root there --quiet
    echo '{ "name": "visits", "query": "select ward, count(distinct patient) as patients from visits group by ward", "member": "patient",
        "to": ["eastus"], "epsilon": 8, "memberGroups": 1, "budget": { "epsilon": 8, "period": "30d" } }' > release.json
    "$program" release apply release.json --root there > answer.txt
fi

export PipelineCommandRole=submitter PipelineMaxSlots=8
serve
run '{ "kind": "batch", "id": "batch", "name": "one task", "tables": { "flights": "flights" },
    "query": "select month, count(*) as flights from flights where month < '"'2001-04'"' group by month" }'
run '{ "kind": "batch", "id": "batch-tasks", "name": "several tasks", "tables": { "flights": "flights" }, "options": { "taskSize": "100KB" },
    "query": "select origin, count(*) as flights from flights where month < '"'2001-03'"' group by origin order by flights desc limit 3" }'
run '{ "kind": "batch", "id": "batch-failed", "name": "a query that fails", "tables": { "airports": "airports" },
    "query": "select sum(cast(name as integer)) as n from airports" }'
# 258 files, each of them enough for a task: more than one orchestration looks after.
run '{ "kind": "batch", "id": "batch-output", "name": "with output", "tables": { "airports": "airports" },
    "query": "select * from (select row_number() over (order by iata) as n, latitude, (select string_agg(sha256(iata || i), '"''"') from range(20) r(i)) as t from airports) where n <= 258",
    "output": { "dataset": "texts", "partitionBy": ["n"], "compression": "uncompressed" } }'
run '{ "kind": "batch", "id": "batch-wide", "name": "chunks and merges", "tables": { "texts": "texts" }, "options": { "taskSize": "1KB", "shufflePartitions": 2 },
    "query": "select count(*) as n, sum(latitude) as latitude, max(length(t)) as t from texts" }'
run '{ "kind": "batch", "id": "batch-shuffle", "name": "a shuffle", "options": { "taskSize": "100KB", "shufflePartitions": 3 },
    "query": "select iata, count(*) as n from airports a join airports b using (iata) group by iata order by iata" }'
run '{ "kind": "batch", "id": "batch-create", "name": "create", "query": "create table sizes as select i as x, i // 50 as size from range(200) r(i)" }'
run '{ "kind": "batch", "id": "batch-update", "name": "update", "query": "update sizes set size = 2 where size = 3" }'
run '{ "kind": "batch", "id": "batch-optimize", "name": "optimize", "query": "optimize sizes" }'
run '{ "kind": "training", "id": "training", "name": "places", "workers": 2, "epochs": 2, "batchSize": 1024, "metrics": ["mae"],
    "data": { "dataset": "airports", "features": ["latitude"], "label": "longitude", "validation": 0.2 },
    "model": { "layers": ["linear"] }, "loss": "huber", "optimizer": { "type": "adam", "learningRate": 0.01 } }'
run '{ "kind": "training", "id": "training-federated", "name": "places-apart", "epochs": 2, "batchSize": 64, "metrics": ["mae"],
    "data": { "dataset": "airports", "features": ["latitude"], "label": "longitude", "validation": 0.2 },
    "strategy": { "type": "federated", "shardBy": "state", "fraction": 0.05, "localEpochs": 1, "deadlineSeconds": 60 },
    "model": { "layers": ["linear"] }, "loss": "huber", "optimizer": { "type": "sgd", "learningRate": 0.001, "momentum": 0 } }'
sizes='"data": { "dataset": "sizes", "features": ["x"], "label": "size" }'
run '{ "kind": "training", "id": "training-trees", "name": "trees", "model": "trees", '"$sizes }"
run '{ "kind": "training", "id": "training-best", "name": "best", "model": "best", "epochs": 2, '"$sizes }"
run '{ "kind": "scoring", "id": "scoring", "name": "scoring", "model": "places", "dataset": "airports", "output": "said" }'
run '{ "kind": "evaluation", "id": "evaluation", "name": "evaluation", "models": ["places"], "dataset": "airports", "promote": true }'
# A part of a larger scoring job, over the files of this one. Later versions score in batch jobs.
task=$(sqlite3 root/taskhub-pipeline.db "select h.data from history h join instances i on i.key = h.key where i.id = 'scoring' and h.name = 'ScoreRows'")
[ -z "$task" ] || post durable 'runtime/webhooks/durabletask/orchestrators/ScoringChunk/scoring-chunk?timeout=60' "{ \"First\": $task, \"Count\": 1 }"
run '{ "kind": "simulation", "id": "simulation", "name": "mountain", "program": "shallow-water", "ranks": 2, "outputs": { "every": 60 },
    "parameters": { "case": 5, "rows": 32, "columns": 64, "days": 1 } }'
run '{ "kind": "grid", "id": "grid", "name": "gene-search", "project": "genomes", "application": "alignment", "minQuorum": 2, "delayBound": "10m",
    "parameters": { "reference": "genomics/lambda_phage_NC_001416.fasta", "readsPerUnit": 20, "minScore": 60,
        "scoring": { "matrix": "dna", "match": 2, "mismatch": -3, "gapOpen": 5, "gapExtend": 2 },
        "reads": { "count": 60, "length": 120, "seed": 7, "substitutions": 0.03, "insertions": 0.01, "deletions": 0.01 } } }' --volunteers 2

# A step that completes, one that fails and is retried, and one that is skipped; then a workflow that completes.
run '{ "kind": "workflow", "id": "workflow-failed", "name": "failed", "retries": 1, "retryDelay": "1s", "steps": {
    "copy": { "query": "select 1 as n", "output": { "dataset": "ones" } },
    "fail": { "tables": { "ones": "ones" }, "query": "select cast(n || '"'x'"' as integer) as n from ones" },
    "last": { "query": "select 2 as n", "after": ["fail"] } } }'
run '{ "kind": "workflow", "id": "workflow", "name": "completed", "steps": {
    "each": { "forEach": { "n": [1, 2] }, "query": "select $n as n" },
    "check": { "kind": "check", "query": "select 1 as n where false", "after": ["each"] } } }'

# A script with a transaction that commits, and one that is rolled back.
echo 'begin; insert into ones values (2); delete from sizes where x = 0; commit; begin; delete from ones; rollback;' > script.sql
"$program" run script.sql --root root --quiet > answer.txt || cat answer.txt

# An array job, one that fails, and a gang that is started twice. Its launcher only has to fail once.
if "$program" exec --help > /dev/null 2>&1; then
    run '{ "kind": "command", "id": "command", "name": "array", "command": ["true"], "each": { "count": 40 }, "parallel": 2 }'
    run '{ "kind": "command", "id": "command-failed", "name": "failed", "command": ["false"], "each": { "count": 3 }, "parallel": 2 }'
    mkdir bin && printf '#!/bin/sh\n! mkdir "%s/once"\n' "$work" > bin/mpiexec && chmod +x bin/mpiexec
    run '{ "kind": "command", "id": "command-gang", "name": "gang", "command": ["true"], "gang": { "launcher": "mpi", "ranks": 2 },
        "env": { "PATH": "'"$work"'/bin:/usr/bin:/bin" } }'
fi

# The rest is the same on several instances, or needs blob triggers, which a worker has only on Blob storage.
if [ -n "$worker" ]; then stop; save; exit; fi

# A schedule whose table is gone.
"$program" query 'create table gone as select 1 as n' --root root --quiet
echo '{ "kind": "batch", "name": "rejected", "schedule": "* * * * *", "query": "from gone" }' > spec.json
"$program" submit spec.json --root root
"$program" datasets delete gone --root root
until "$program" schedules rejected --root root | grep Failed; do sleep 10; done
"$program" schedules delete rejected --root root

# A text that someone copies into a dataset becomes rows.
mkdir -p root/store/datasets/copied
printf 'name,size\nwren,10\nrook,45\n' > root/store/datasets/copied/birds.csv
until [ "$(sqlite3 root/taskhub-pipeline.db "select count(*) from instances where name = 'ImportJob' and status = 1")" = 1 ]; do sleep 1; done

# A file that is assembled from its parts, and a dataset that is deleted, in the background. Earlier versions answer at once.
operation() { # METHOD PATH [OPTION…]
    local key="x-functions-key: $(jq -r .function root/keys.json)" location
    location=$(curl --silent --show-error --fail --request "$1" --header "$key" --header 'Prefer: respond-async, wait=0' "${@:3}" \
        --output answer.txt --write-out '%header{location}' "${url}api/datasets/$2")
    [ -z "$location" ] || curl --silent --show-error --fail --header "$key" "$url${location#/}" > answer.txt
}
sha256=$(printf wren | sha256sum | cut -d ' ' -f 1)
operation PUT "notes/parts/$sha256/0" --data-binary wren
operation PUT "notes/files/birds.txt?sha256=$sha256"
operation DELETE notes

if [ -d there ]; then
    "$program" subject export name=wren --root root --quiet > answer.txt
    run '{ "kind": "totals", "id": "totals", "name": "totals", "release": "visits" }'
fi

echo '{ "kind": "simulation", "id": "cancelled", "name": "long", "program": "shallow-water", "ranks": 2, "outputs": { "every": 6000 },
    "parameters": { "case": 5, "rows": 64, "columns": 128, "days": 15 } }' > spec.json
"$program" submit spec.json --root root
"$program" cancel cancelled --root root

# A stream writes a small file for each of its steps; they are compacted, and an hour later the replaced ones go.
echo '{ "name": "clicks", "hub": "events", "columns": { "id": "BIGINT", "time": "TIMESTAMP" }, "eventTime": "time",
    "query": "select id, time from events", "sinks": [{ "dataset": "clicks" }] }' > spec.json
"$program" stream apply spec.json --root root --quiet
until [ "$(find root/store/datasets/clicks -name '*.parquet' 2> /dev/null | wc -l)" -ge 20 ]; do
    echo '{ "id": 1, "time": "2026-01-31T12:00:00Z" }' > event.json
    "$program" send events event.json --root root --quiet
done
post master api/datasets/clicks/compact
sleep 5
stop
serve faketime -m --exclude-monotonic -f +70m
until [ "$(unfinished)" = 0 ]; do sleep 1; done
stop

save
