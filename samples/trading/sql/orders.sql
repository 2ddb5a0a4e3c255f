create or replace source market (kind string, id bigint, symbol string, side string, price double, size bigint, time timestamp)
with (hub = 'events', event_time = 'time', partition_key = 'symbol');

create or replace sink orders with (orders.dataset = 'executions', orders.expire = '1h') as
select id, symbol, side, price, size, time from market where kind in ('tick', 'order');
