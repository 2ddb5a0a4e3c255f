"""Writes files with the real Spark. Each line of input is a JSON request, and each line of output says how it ended."""

import json
import sys

from py4j.protocol import Py4JJavaError
from pyspark.errors import PySparkException
from pyspark.sql import SparkSession


def write(spark: SparkSession, request: dict[str, str]) -> None:
    rows = spark.sql(request["query"])
    path = request["path"]
    if request["mode"] == "stream":
        rows.write.mode("append").parquet(request["work"] + "/source")
        events = spark.readStream.schema(rows.schema).parquet(request["work"] + "/source")
        sink = events.writeStream.option("checkpointLocation", request["work"] + "/checkpoint")
        sink.trigger(availableNow=True).start(path, format="parquet").awaitTermination()
        return

    writer = rows.write.option("mapreduce.fileoutputcommitter.algorithm.version", request["committer"])
    if request["mode"] == "dynamic":
        writer = writer.mode("overwrite").option("partitionOverwriteMode", "dynamic")
    else:
        writer = writer.mode(request["mode"])
    writer.partitionBy([column for column in rows.columns if column == "day"]).parquet(path)


def main() -> None:
    # With one thread, tasks run in order, so those before a failing one have written their files.
    builder = SparkSession.Builder().master("local[1]").config("spark.ui.enabled", "false").config("spark.driver.host", "127.0.0.1")
    spark = builder.config("spark.sql.streaming.fileSink.log.compactInterval", "2").getOrCreate()
    spark.sparkContext.setLogLevel("OFF")
    for line in sys.stdin:
        try:
            write(spark, json.loads(line))
            print("written", flush=True)
        except (Py4JJavaError, PySparkException) as error:
            print("failed", json.dumps(str(error)), flush=True)


if __name__ == "__main__":
    main()
