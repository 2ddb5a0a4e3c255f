#!/usr/bin/env bash
# samtools sorts, indexes and queries: in a pipe, as array jobs and as a workflow. The arguments start Pipeline's command line.
set -euxo pipefail
exec < /dev/null
cli=("$@")
pipeline() { "${cli[@]}" "$@"; }

mkdir -p direct/{sam,bam,hits}
for sample in 1 2 3; do
  awk -v seed=$sample 'BEGIN { srand(seed); OFS = "\t"; print "@SQ", "SN:chr1", "LN:100000"
    for (i = 0; i < 20000; i++) print "r" i, 0, "chr1", 1 + int(rand() * 99000), 60, "8M", "*", 0, 0, "ACGTACGT", "*" }' \
    > direct/sam/$sample.sam
done
cp -r direct arrays
cp -r direct workflow

cd direct
for sample in 1 2 3; do
  samtools sort --no-PG -o bam/$sample.bam sam/$sample.sam
  samtools index bam/$sample.bam
  samtools view bam/$sample.bam chr1:1000-9000 > hits/$sample.sam
done

cd ../arrays
pipeline exec -- samtools sort --no-PG < sam/1.sam | cmp - ../direct/bam/1.bam
pipeline exec --each 'sam/*.sam' -- samtools sort --no-PG -o 'bam/{stem}.bam' '{file}'
pipeline exec --each 'bam/*.bam' -- samtools index '{file}'
pipeline exec --each 'bam/*.bam' --stdout 'hits/{stem}.sam' -- samtools view '{file}' chr1:1000-9000
diff -r -x .pipeline ../direct .

cd ../workflow
cat > flow.json <<'SPEC'
{ "kind": "workflow", "name": "hits", "id": "hits", "steps": {
  "sort": { "kind": "command", "each": { "file": "sam/*.sam" }, "artifacts": ["bam/{stem}.bam"],
            "command": ["samtools", "sort", "--no-PG", "-o", "bam/{stem}.bam", "{file}"] },
  "index": { "kind": "command", "after": ["sort"], "each": { "file": "bam/*.bam" }, "artifacts": ["{file}.bai"],
             "command": ["samtools", "index", "{file}"] },
  "view": { "kind": "command", "after": ["index"], "each": { "file": "bam/*.bam" }, "files": ["{file}.bai"], "stdout": "hits/{stem}.sam",
            "command": ["samtools", "view", "{file}", "chr1:1000-9000"] } } }
SPEC
pipeline run flow.json
pipeline result hits --files .
diff -r -x .pipeline -x flow.json ../direct .
