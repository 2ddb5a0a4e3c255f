"""Runs Flink SQL jobs over the auction events: one JSON request per input line, one line with the job's seconds per request."""
import json
import sys

from pyflink.common import Configuration
from pyflink.table import EnvironmentSettings, TableEnvironment
from pyflink.version import __version__

TIME = "ms BIGINT, ts AS CAST(TO_TIMESTAMP_LTZ(ms, 3) AS TIMESTAMP(3)), WATERMARK FOR ts AS ts - INTERVAL '1' SECOND"
TABLES = {
    "bids": "auction BIGINT, bidder BIGINT, price BIGINT, extra STRING",
    "auctions": "id BIGINT, seller BIGINT, reserve BIGINT",
}
CHANGING_TABLES = {
    "orders": "id BIGINT, customer BIGINT, amount BIGINT",
    "customers": "id BIGINT, region BIGINT",
}
MINI_BATCH = {
    "table.exec.mini-batch.enabled": "true",
    "table.exec.mini-batch.allow-latency": "1 s",
    "table.exec.mini-batch.size": "5000",
}


def run(events, output, columns, sql):
    settings = Configuration()
    for key, value in {
        "parallelism.default": "2",
        "pipeline.object-reuse": "true",
        "table.local-time-zone": "UTC",
        "execution.checkpointing.interval": "10 s",
        "execution.checkpointing.dir": f"file://{output}/checkpoints",
        **({} if columns else MINI_BATCH),
    }.items():
        settings.set_string(key, value)
    flink = TableEnvironment.create(EnvironmentSettings.new_instance().in_streaming_mode().with_configuration(settings).build())
    for name, fields in (TABLES if columns else CHANGING_TABLES).items():
        schema, form = (f"{fields}, {TIME}", "json") if columns else (f"{fields}, PRIMARY KEY (id) NOT ENFORCED", "debezium-json")
        flink.execute_sql(
            f"CREATE TABLE {name} ({schema}) WITH ('connector' = 'filesystem', 'path' = '{events}/{name}', 'format' = '{form}')")
    # Its file sink takes no updates.
    flink.execute_sql(
        f"CREATE TABLE sink ({columns}) WITH ('connector' = 'filesystem', 'path' = '{output}/rows', 'format' = 'csv')" if columns
        else "CREATE TABLE sink (region BIGINT, n BIGINT, amount BIGINT) WITH ('connector' = 'blackhole')")
    job = flink.execute_sql(f"INSERT INTO sink {sql}").get_job_client()
    return job.get_job_execution_result().result().get_net_runtime() / 1000


print("ready", __version__, flush=True)
for line in sys.stdin:
    print("seconds", run(**json.loads(line)), flush=True)
