"""Adds a table to Superset through its REST API, and gets a chart with a time range and grain. The argument is the endpoint's URL."""
import datetime as dt
import io
import os
import secrets
import sys
import tempfile

home = tempfile.TemporaryDirectory()
os.environ.update(SUPERSET_HOME=home.name, SUPERSET_SECRET_KEY=secrets.token_hex())

import flask_migrate
from superset import appbuilder, db, security_manager
from superset.app import create_app

app = create_app()
app.config["WTF_CSRF_ENABLED"] = False
password = secrets.token_hex()
with app.app_context():
    flask_migrate.upgrade()
    appbuilder.add_permissions(update_perms=True)
    security_manager.sync_role_definitions()
    db.session.commit()
    assert security_manager.add_user("admin", "Test", "User", "admin@example.com", security_manager.find_role("Admin"), password)

client = app.test_client()
login = client.post("/api/v1/security/login", json={"username": "admin", "password": password, "provider": "db"})
assert login.status_code == 200, login.text
client.environ_base["HTTP_AUTHORIZATION"] = f"Bearer {login.json['access_token']}"


def call(path, **body):
    response = client.open(f"/api/v1/{path}", method="POST" if body else "GET", **body)
    assert response.status_code < 300, (path, response.text)
    return response.json


settings = {"database_name": "pipeline", "sqlalchemy_uri": sys.argv[1], "allow_file_upload": True, "allow_dml": True}
database = call("database/", json=settings)["id"]


def sql_lab(sql):
    return call("sqllab/execute/", json={"database_id": database, "schema": "public", "sql": sql})["data"]


assert "sales" in [table["value"] for table in call(f"database/{database}/tables/?q=(schema_name:public)")["result"]]
dataset = call("dataset/", json={"database": database, "schema": "public", "table_name": "sales"})["id"]
[chart] = call("chart/data", json={
    "datasource": {"id": dataset, "type": "table"},
    "queries": [{
        "columns": [{"columnType": "BASE_AXIS", "expressionType": "SQL", "label": "day", "sqlExpression": "day", "timeGrain": "P1W"}],
        "metrics": ["count"],
        "filters": [{"col": "day", "op": "TEMPORAL_RANGE", "val": "2026-01-02 : 2026-01-09"}],
    }],
})["result"]
weeks = {str(dt.datetime.fromtimestamp(row["day"] / 1000, dt.timezone.utc).date()): row["count"] for row in chart["data"]}
assert weeks == {"2025-12-29": 3, "2026-01-05": 4}, chart

upload = {"file": (io.BytesIO(b"id,name\n7,a\n8,b\n"), "rows.csv"), "table_name": "by_superset", "schema": "public", "delimiter": ","}
call(f"database/{database}/csv_upload/", data=upload)
assert sql_lab("select sum(id / 2) from by_superset") == [{"sum": 7}]

sql_lab("alter table by_superset add unique (name, id)")
metadata = call(f"database/{database}/table_metadata/?name=by_superset&schema=public")
assert [index["column_names"] for index in metadata["indexes"]] == [["name", "id"]], metadata
