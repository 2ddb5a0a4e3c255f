"""Runs pgcli's completion queries and commands through its own executor. The argument is the endpoint's URL."""
import sys
from urllib.parse import urlparse

from pgcli.completion_refresher import CompletionRefresher
from pgcli.pgcompleter import PGCompleter
from pgcli.pgexecute import PGExecute
from pgspecial.main import PGSpecial
from prompt_toolkit.document import Document

url = urlparse(sys.argv[1])
executor = PGExecute("pipeline", url.username, url.password, url.hostname, url.port)
completer = PGCompleter()
for refresh in CompletionRefresher.refreshers.values():
    refresh(completer, executor)


def completions(text):
    return [completion.text for completion in completer.get_completions(Document(text), None)]


def run(statement):
    return [tuple(row) for _, rows, *_ in executor.run(statement, PGSpecial()) for row in rows or []]


assert "sales" in completions("select * from sal")
assert "region" in completions("select * from sales where reg")
assert ("public", "sales", "table", "submitter") in run(r"\dt")
run("create table by_pgcli (id int primary key, note text default 'none'); insert into by_pgcli (id) values (7)")
assert [row[:2] for row in run(r"\d by_pgcli")] == [("id", "integer"), ("note", "text")]
assert run("select id / 2, note from by_pgcli") == [(3, "none")]
