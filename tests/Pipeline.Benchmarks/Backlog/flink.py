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


def run(events, output, columns, sql):
    settings = Configuration()
    for key, value in {
        "parallelism.default": "2",
        "pipeline.object-reuse": "true",
        "table.local-time-zone": "UTC",
        "execution.checkpointing.interval": "10 s",
        "execution.checkpointing.dir": f"file://{output}/checkpoints",
    }.items():
        settings.set_string(key, value)
    flink = TableEnvironment.create(EnvironmentSettings.new_instance().in_streaming_mode().with_configuration(settings).build())
    for name, fields in TABLES.items():
        flink.execute_sql(
            f"CREATE TABLE {name} ({fields}, {TIME}) WITH ('connector' = 'filesystem', 'path' = '{events}/{name}', 'format' = 'json')")
    flink.execute_sql(f"CREATE TABLE sink ({columns}) WITH ('connector' = 'filesystem', 'path' = '{output}/rows', 'format' = 'csv')")
    job = flink.execute_sql(f"INSERT INTO sink {sql}").get_job_client()
    return job.get_job_execution_result().result().get_net_runtime() / 1000


print("ready", __version__, flush=True)
for line in sys.stdin:
    print("seconds", run(**json.loads(line)), flush=True)
