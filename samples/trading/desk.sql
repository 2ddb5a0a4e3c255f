create or replace source desk (kind string, id bigint, symbol string, price double, size bigint, time timestamp)
with (hub = 'desk', event_time = 'time', watermark.delay = '1s');

create or replace materialized view positions as
select symbol, sum(size)::bigint as size from desk where kind = 'fill' group by symbol;

create or replace materialized view last_prices as
select symbol, arg_max(price, time) as price from desk where kind = 'tick' group by symbol;

-- This reads the changes of the two views, so its state is their rows.
create or replace materialized view exposure as
select symbol, size * price as worth from positions join last_prices using (symbol);

create or replace sink over_limit from exposure
with (alert.name = 'over-limit', alert.when = 'abs(worth) > 500', alert.once = true, alert.key = 'symbol');

create or replace materialized view rebounds with (process.function = 'v_shape', process.key = 'symbol') as
select symbol, price, time from desk where kind = 'tick';

create or replace materialized view unfilled as
select o.id, o.symbol, o.time
from desk o left join desk f on f.kind = 'fill' and f.id = o.id and f.time between o.time and o.time + interval '30 seconds'
where o.kind = 'order' and f.id is null;
