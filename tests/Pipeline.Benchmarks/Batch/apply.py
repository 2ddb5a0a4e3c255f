"""Applies the same pandas functions with PySpark and with Pipeline: one JSON request per input line."""

import json
import os
import sys

import pandas as pd
from pyspark.sql import SparkSession

sys.path.insert(0, sys.argv[1])
from pipeline_client import App, connect
from pipeline_client._http import Connection


def fit(trips: pd.DataFrame) -> pd.DataFrame:
    miles = trips.miles.to_numpy() - trips.miles.mean()
    return pd.DataFrame({"zone": [trips.zone[0]], "value": [(miles * trips.fare.to_numpy()).sum() / (miles * miles).sum()]})


def rate(trips: pd.DataFrame) -> pd.DataFrame:
    return pd.DataFrame({"id": trips.id, "value": trips.fare / trips.miles})


def run_spark(spark: SparkSession, table: str) -> None:
    trips = spark.read.parquet(table)
    if table == "batches":
        result = trips.mapInPandas(lambda batches: map(rate, batches), "id long, value double")
    else:
        result = trips.groupBy("zone").applyInPandas(fit, "zone int, value double")
    result.write.parquet("spark", mode="overwrite")


def run_pipeline(app: App, table: str) -> str:
    if table == "batches":
        return app.map_batches(f"select * from {table}", rate, "python", mode="replace").job_id
    return app.map_groups(f"select * from {table}", "zone", fit, "python", mode="replace").job_id


def check_rows(app: App) -> None:
    expected = pd.read_parquet("spark")
    key = expected.columns[0]
    expected = expected.sort_values(key, ignore_index=True)
    for table in ("python", "csharp"):
        actual = app.sql(f"from {table}").sort_values(key, ignore_index=True)
        pd.testing.assert_frame_equal(actual, expected, rtol=1e-9, atol=0)


def peak_mib(api: Connection, job: str) -> int:
    result = api.get(f"jobs/{job}/result")
    column = [column["name"] for column in result["columns"]].index("peak_memory")
    return int(max(row[column] or 0 for row in result["rows"])) >> 20


def main() -> None:
    os.environ.update(SPARK_LOCAL_IP="127.0.0.1", PYSPARK_PYTHON=sys.executable)
    settings = {
        "spark.driver.host": "127.0.0.1",
        "spark.driver.memory": "4g",
        "spark.local.dir": os.getcwd(),
        "spark.log.level": "OFF",
        "spark.ui.enabled": "false",
        "spark.ui.showConsoleProgress": "false",
    }
    spark = SparkSession.builder.master("local[*]").config(map=settings).getOrCreate()
    print("ready", spark.version, flush=True)
    job = ""
    for request in map(json.loads, sys.stdin):
        app = connect(request["url"], request["key"])
        peak = 0
        if request["action"] == "spark":
            run_spark(spark, request["input"])
        elif request["action"] == "python":
            job = run_pipeline(app, request["input"])
        else:
            check_rows(app)
            peak = peak_mib(Connection(request["url"], request["key"]), job)
        print("finished", peak, flush=True)


main()
