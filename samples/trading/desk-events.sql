-- An hour of made-up events for five symbols. One order in fifty gets no fill.
select kind, id, 'S' || id % 5 as symbol, 100 + (id * id % 97) / 4 as price, id * id % 19 - 8 as size,
       timestamp '2026-01-05 09:00' + to_seconds(id + delay) as time
from range(3600) as seconds(id), (values ('tick', 0), ('order', 0), ('fill', 5)) as kinds(kind, delay)
where kind <> 'fill' or id % 50 > 0
order by time, kind
