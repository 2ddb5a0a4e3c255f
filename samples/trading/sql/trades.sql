create or replace source trades (id bigint, symbol string, price double, size bigint, time timestamp)
with (hub = 'trades', event_time = 'time', partition_key = 'symbol', watermark.delay = '1s', watermark.idle = '5s')
