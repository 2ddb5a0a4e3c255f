-- The volume-weighted average price, every 10 seconds.
create or replace materialized view prices with (partition_by = 'day') as
select symbol, window_start, window_end,
       sum(price * size) / sum(size) as vwap, sum(size)::bigint as volume, count(*) as trades
from trades
group by symbol, tumble(time, interval '10 seconds')
