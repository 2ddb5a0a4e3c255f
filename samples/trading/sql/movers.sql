-- A file with only a SELECT is the materialized view of its name.
select symbol, window_end, arg_min(price, id) as open, arg_max(price, id) as close,
       round(100 * (arg_max(price, id) / arg_min(price, id) - 1), 2) as percent
from trades
group by symbol, tumble(time, interval '10 seconds')
having count(*) > 1
