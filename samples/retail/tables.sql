create table if not exists shop_sales (day date, shop integer, product integer, quantity integer, amount decimal(12,2))
with (date_order = 'dmy', exclude = '*.tmp', new_columns = 'reject', missing_columns = 'reject', duplicates = 'reject');

create or refresh materialized view shop_months
check (revenue > 0)
check (count(*) = 20 * count(distinct month)) on violation warn
as select strftime(day, '%Y-%m') as month, shop, sum(quantity) as units, sum(amount) as revenue
from shop_sales
group by all;
