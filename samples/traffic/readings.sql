-- An hour of made-up readings: seven vehicles pass twenty sensors again and again. Sensor 3 fails after half an hour.
select (i // 7 + i % 7 * 3) % 20 as sensor, 'A' || sensor // 5 as segment, i % 7 as vehicle,
       13.3 + sensor / 100 as lon, 52.51 as lat, 30 + i * i % 41 as speed, timestamp '2026-01-05 08:00' + to_seconds(i) as time
from range(3600) as seconds(i)
where sensor <> 3 or i < 1800
order by time
