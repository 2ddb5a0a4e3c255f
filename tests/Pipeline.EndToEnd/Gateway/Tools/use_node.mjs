// Uses the endpoint through node-postgres, which sends values without types. The argument is its URL.
import assert from 'node:assert/strict';
import pg from 'pg';

const client = new pg.Client(process.argv[2]);
await client.connect();
const rows = async (sql, ...values) => (await client.query(sql, values)).rows;

assert.deepEqual(
  await rows('select table_name from information_schema.tables where table_name like $1', 'sal%'), [{ table_name: 'sales' }]);
assert.deepEqual(
  await rows('select count(*), max(id + $1) as Top from sales where amount > $2 and id = any($3) limit $4', 1, 2.499, [1, 2, 3], 5),
  [{ count: '2', top: 4 }]);

const row = { id: 1, data: Buffer.from([0, 255]), seen: new Date('2026-01-02T03:04:05.678Z'), tags: ['a', 'b "c"'] };
await client.query('create table by_node (id int not null, data bytea, seen timestamptz, tags text[])');
assert.equal((await client.query('insert into by_node values ($1, $2, $3, $4)', Object.values(row))).rowCount, 1);
assert.deepEqual(await rows('select * from by_node'), [row]);
await assert.rejects(rows('insert into by_node (id) values ($1)', null), { code: '23502' });
await client.end();
