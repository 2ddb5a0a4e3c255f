"""The audit log has a query of the client as a query, although its rows travel as an Arrow file."""

from conftest import Server


def test_query_is_recorded_as_a_select(server: Server) -> None:
    server.add_user("audited", "analyst").sql("select 1 as n")

    entries = [record["entry"] for record in server.api.get("audit")["records"]]
    own = [(entry["what"], entry.get("action")) for entry in entries if entry["who"] == "user:audited" and entry["what"] != "sign-in"]
    assert own == [("admit", "SELECT")]
