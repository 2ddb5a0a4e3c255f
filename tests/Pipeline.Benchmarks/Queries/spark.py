"""Times Spark SQL queries over Parquet folders in one session: one JSON request per input line, one JSON result per request."""
import json
import os
import sys
import time

from pyspark.errors import ParseException
from pyspark.sql import SparkSession

os.environ["SPARK_LOCAL_IP"] = "127.0.0.1"
spark = SparkSession.builder.master("local[2]").config(map={
    "spark.driver.host": "127.0.0.1",
    "spark.driver.memory": "4g",
    "spark.local.dir": os.getcwd(),
    "spark.log.level": "OFF",
    "spark.sql.ansi.enabled": "true",
    "spark.sql.ansi.doubleQuotedIdentifiers": "true",
    "spark.sql.session.timeZone": "UTC",
    "spark.ui.enabled": "false",
    "spark.ui.showConsoleProgress": "false",
}).getOrCreate()
views = set()


def run(tables, sql):
    try:
        for name in tables.keys() - views:
            spark.read.parquet(tables[name]).createOrReplaceTempView(name)
            views.add(name)
        began = time.perf_counter()
        spark.sql(sql).collect()
        return {"milliseconds": (time.perf_counter() - began) * 1000}
    except Exception as error:
        return {"problem": "cannot parse" if isinstance(error, ParseException) else "failed", "message": str(error).strip().split("\n")[0]}


print("ready", spark.version, flush=True)
for line in sys.stdin:
    print("spark-result", json.dumps(run(**json.loads(line))), flush=True)
spark.stop()
