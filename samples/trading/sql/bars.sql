-- Open, high, low and close of the last minute, every 10 seconds.
create or replace materialized view bars with (partition_by = 'day') as
select symbol, window_start, window_end,
       arg_min(price, id) as open, max(price) as high, min(price) as low, arg_max(price, id) as close, sum(size)::bigint as volume
from trades
group by symbol, hop(time, interval '10 seconds', interval '1 minute')
