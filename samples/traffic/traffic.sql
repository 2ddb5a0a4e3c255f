create table if not exists zones as from (values
    ('centre', 'POLYGON((13.385 52.50, 13.415 52.50, 13.415 52.53, 13.385 52.53, 13.385 52.50))'),
    ('east', 'POLYGON((13.445 52.50, 13.475 52.50, 13.46 52.55, 13.445 52.50))')) as areas(zone, area);

create or replace source readings (sensor bigint, segment string, vehicle bigint, lon double, lat double, speed bigint, time timestamp)
with (hub = 'readings', event_time = 'time', watermark.delay = '2s');

create or replace materialized view speeds as
select segment, window_start, avg(speed) as speed, count(*) as readings from readings group by segment, tumble(time, '1 minute');

create or replace materialized view entries as
select vehicle, zone, time
from readings left join zones on st_within(st_point(lon, lat), area)
qualify zone is not null and zone is distinct from lag(zone) over (partition by vehicle order by time);

create or replace materialized view visits as
select zone, count(*) as visits from entries group by zone;

-- A session ends when its sensor has sent nothing for five minutes.
create or replace materialized view silent as
select sensor, max(time) as last_seen from readings group by sensor, session(time, '5 minutes');

create or replace sink silence from silent with (alert.name = 'silent-sensor', alert.when = 'true');
