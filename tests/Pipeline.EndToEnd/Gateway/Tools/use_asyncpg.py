"""Uses the endpoint through asyncpg, which sends and reads all values in binary. The argument is its URL."""
import asyncio
import datetime as dt
import sys
from decimal import Decimal

import asyncpg


async def main():
    async with asyncpg.create_pool(sys.argv[1], min_size=1) as pool, pool.acquire() as db:
        tables = await db.fetch("select tablename from pg_tables where schemaname = $1 limit $2", "public", 1000)
        assert "sales" in [row["tablename"] for row in tables], tables

        query = "select id, tags from sales where id + $1 > 4 and amount < $2 and day >= $3 and id = any($4) order by id limit $5"
        rows = await db.fetch(query, 1, Decimal("6.251"), dt.date(2026, 1, 2), [1, 4, 5, 6], 9)
        assert [tuple(row) for row in rows] == [(4, ["a", "b c"]), (5, ["a", "b c"])], rows

        await db.execute("create table by_asyncpg (id int, ns int[], data bytea, seen timestamptz, x float)")
        written = [(i, [i, None], b"\x00\xff", dt.datetime(2026, 1, 2, 3, tzinfo=dt.timezone.utc), i / 7) for i in range(4)]
        await db.executemany("insert into by_asyncpg values ($1, $2, $3, $4, $5)", written[:2])
        assert await db.copy_records_to_table("by_asyncpg", records=written[2:]) == "COPY 2"
        async with db.transaction():
            rows = [tuple(row) async for row in db.cursor("select * from by_asyncpg order by id", prefetch=3)]
        assert rows == written, rows
        assert await db.execute("update by_asyncpg set x = $1 where id < $2", 0.5, 3) == "UPDATE 3"


asyncio.run(main())
