create or replace sink rising from movers with (alert.name = 'rising', alert.when = 'percent > 1');
create or replace sink falling from movers with (alert.name = 'falling', alert.when = 'percent < -1');
