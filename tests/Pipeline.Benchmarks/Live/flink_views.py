"""Starts queries over 100 generated events a second as one Flink job, and prints the id of its JVM."""

import json
import sys

from pyflink.common import Configuration
from pyflink.java_gateway import get_gateway
from pyflink.table import EnvironmentSettings, TableEnvironment
from pyflink.version import __version__


def start(folder: str, queries: list[str]) -> int:
    settings = Configuration()
    settings.set_string("parallelism.default", "1")
    settings.set_string("execution.checkpointing.interval", "10 s")
    settings.set_string("execution.checkpointing.dir", f"file://{folder}/checkpoints")
    flink = TableEnvironment.create(EnvironmentSettings.new_instance().in_streaming_mode().with_configuration(settings).build())
    flink.execute_sql(
        "CREATE TABLE s (k BIGINT, v BIGINT) WITH ('connector' = 'datagen', 'rows-per-second' = '100', "
        "'fields.k.min' = '0', 'fields.k.max' = '999', 'fields.v.min' = '0', 'fields.v.max' = '100000')"
    )
    job = flink.create_statement_set()
    for number, query in enumerate(queries):
        # Its file sink takes no updates.
        flink.execute_sql(f"CREATE TABLE v{number} (k BIGINT, n BIGINT, total BIGINT) WITH ('connector' = 'blackhole')")
        job.add_insert_sql(f"INSERT INTO v{number} {query}")
    job.execute()
    return int(get_gateway().jvm.java.lang.management.ManagementFactory.getRuntimeMXBean().getName().split("@")[0])


print("ready", __version__, flush=True)
for line in sys.stdin:
    print("process", start(**json.loads(line)), flush=True)
