-- Statements of the shape that tools send which the tests cannot run. Each paragraph is run on PostgreSQL too, and must give its rows.
-- Set-up
create schema shop;
create table shop.orders (id int primary key, customer text not null, total numeric(12, 2), placed timestamptz, items int default 1,
  constraint positive check (items > 0));
comment on table shop.orders is 'All orders';
comment on column shop.orders.total is 'In euros';
insert into shop.orders values (1, 'alice_1', 12.35, '2024-03-01 02:00+00', 7), (2, 'aliceX1', null, '2024-03-11 10:07+00', 2);
set search_path = shop, public;
select current_schema(), count(*) from orders

-- Metabase: tables
select n.nspname as schema, c.relname as name, case c.relkind when 'r' then 'TABLE' when 'v' then 'VIEW' end as type, d.description
from pg_catalog.pg_class as c inner join pg_catalog.pg_namespace as n on c.relnamespace = n.oid
left join pg_catalog.pg_description as d on c.oid = d.objoid and d.objsubid = 0 and d.classoid = 'pg_class'::regclass
left join pg_stat_user_tables as stat on n.nspname = stat.schemaname and c.relname = stat.relname
where n.nspname !~ '^pg_' and n.nspname in ('shop') and c.relkind in ('r', 'p', 'v', 'f', 'm') order by type, schema, name

-- Metabase: privileges
select t.tablename,
  pg_catalog.has_any_column_privilege(current_user, '"' || t.schemaname || '"."' || t.tablename || '"', 'select') as select
from pg_catalog.pg_tables t where t.schemaname = 'shop' and pg_catalog.has_schema_privilege(current_user, t.schemaname, 'usage')

-- Metabase: columns
select c.column_name as name, format('%s', c.udt_name) as "database-type", c.ordinal_position - 1 as "database-position",
  pk.column_name is not null as "pk?", c.column_default, c.is_nullable, c.numeric_precision,
  col_description(cast(cast(format('%I.%I', cast(c.table_schema as text), cast(c.table_name as text)) as regclass) as oid),
    c.ordinal_position) as "field-comment"
from information_schema.columns as c left join (select tc.table_schema, tc.table_name, kc.column_name
  from information_schema.table_constraints as tc inner join information_schema.key_column_usage as kc
  on tc.constraint_name = kc.constraint_name and tc.table_schema = kc.table_schema where tc.constraint_type = 'PRIMARY KEY') as pk
on c.table_schema = pk.table_schema and c.table_name = pk.table_name and c.column_name = pk.column_name
where c.table_schema in ('shop') order by "database-position"

-- Metabase: a chart with a filter, in the report's time zone
set session timezone to 'America/New_York';
select date_trunc('month', "shop"."orders"."placed") as "placed", count(*) as "count", sum("shop"."orders"."items" / 2) as "sum"
from "shop"."orders" where lower("shop"."orders"."customer") like '%alice\_1%'
group by date_trunc('month', "shop"."orders"."placed") order by date_trunc('month', "shop"."orders"."placed") asc

-- Grafana: version
select current_setting('server_version_num')::int / 100 >= 1500 as recent, 7 / 2

-- Grafana: tables
select quote_ident(table_name) as "table" from information_schema.tables where table_schema <> 'public' and quote_ident(table_schema) in (
  select case when trim(s[i]) = '"$user"' then user else trim(s[i]) end
  from generate_series(array_lower(string_to_array(current_setting('search_path'), ','), 1),
    array_upper(string_to_array(current_setting('search_path'), ','), 1)) as i, string_to_array(current_setting('search_path'), ',') s)

-- Grafana: columns
select quote_ident(column_name) as "column", data_type as "type" from information_schema.columns
where case when array_length(parse_ident('shop.orders'), 1) = 2
  then quote_ident(table_schema) = (parse_ident('shop.orders'))[1] and quote_ident(table_name) = (parse_ident('shop.orders'))[2]
  else quote_ident(table_name) = 'shop.orders' end order by ordinal_position

-- Grafana: a time series
select floor(extract(epoch from placed) / 300) * 300 as "time", max(items) from orders
where placed between '2024-03-01T00:00:00Z' and '2024-04-01T00:00:00Z' group by 1 order by 1

-- DBeaver: columns
select a.attname, a.attnotnull, pg_catalog.pg_get_expr(ad.adbin, ad.adrelid, true) as def_value, dsc.description
from pg_catalog.pg_attribute a inner join pg_catalog.pg_class c on (a.attrelid = c.oid)
left outer join pg_catalog.pg_attrdef ad on (a.attrelid = ad.adrelid and a.attnum = ad.adnum)
left outer join pg_catalog.pg_description dsc on (c.oid = dsc.objoid and a.attnum = dsc.objsubid)
where not a.attisdropped and a.attnum > 0 and c.oid = 'orders'::regclass order by a.attnum

-- DBeaver: indexes
select i.indisprimary, i.indkey as keys, i.indkey[0] as first, c.relname, i.indrelid::regclass, pg_get_indexdef(i.indexrelid),
  pg_catalog.pg_stat_get_numscans(i.indexrelid) >= 0 as counted
from pg_catalog.pg_index i inner join pg_catalog.pg_class c on c.oid = i.indexrelid where i.indrelid = 'shop.orders'::regclass

-- DBeaver: constraints
select c.conname, c.contype, c.conkey from pg_catalog.pg_constraint c
where c.conrelid = 'orders'::regclass and c.contype <> 'n' order by c.conname

-- DBeaver: roles
select a.rolcanlogin, pd.description from pg_catalog.pg_roles a left join pg_catalog.pg_shdescription pd on a.oid = pd.objoid
where a.rolname = current_user

-- Power BI: types
select ns.nspname, a.typname, a.oid, a.typreceive, a.typsend::text,
  case when pg_proc.proname = 'array_recv' then 'a' else a.typtype end as type
from pg_type as a join pg_namespace as ns on (ns.oid = a.typnamespace) join pg_proc on pg_proc.oid = a.typreceive
left outer join pg_class as cls on (cls.oid = a.typrelid) left outer join pg_range on (pg_range.rngtypid = a.oid)
where a.oid in (16, 17, 20, 23, 25, 114, 701, 1007, 1043, 1082, 1184, 1186, 1700, 2950) order by a.oid

-- Power BI: a folded query
select "rows"."customer" as "customer", sum("rows"."total") as "a0"
from (select "_"."customer", "_"."total" from "shop"."orders" "_") "rows"
group by "customer" order by "a0" desc limit 1000001

-- dbt: a table and a view
begin;
create table "shop"."big__dbt_tmp" as (select id, cast(items as float) / 3 as third from "shop"."orders");
alter table "shop"."big__dbt_tmp" rename to "big";
create view "shop"."few__dbt_tmp" as (select * from "shop"."big" where id / 2 = 0);
alter table "shop"."few__dbt_tmp" rename to "few";
commit;
drop table if exists "shop"."big__dbt_backup" cascade;
select * from few

-- dbt: the documentation
select tbl.relname, col.attname, pg_catalog.format_type(col.atttypid, col.atttypmod), obj_description(tbl.oid, 'pg_class')
from pg_catalog.pg_namespace sch join pg_catalog.pg_class tbl on tbl.relnamespace = sch.oid
join pg_catalog.pg_attribute col on col.attrelid = tbl.oid
where upper(sch.nspname) = upper('shop') and not pg_is_other_temp_schema(sch.oid) and tbl.relpersistence in ('p', 'u')
  and tbl.relkind in ('r', 'v', 'f', 'p', 'm') and col.attnum > 0 order by tbl.relname, col.attnum

-- Scripts: the names of objects
select 'shop.orders'::regclass, to_regclass('orders'), to_regclass('nowhere'), 'int4'::regtype::text, cast('pg_class' as regclass),
  'orders'::regclass::oid > 0, g
from generate_series(1, 2) g order by g desc
