using static System.FormattableString;

namespace Pipeline.Embedded.Cli.Generating;

/// <summary>Writes the first two months of 20 shops as their tills would send them: a CSV file for each shop and day.</summary>
internal static class RetailDeliveries
{
    private const int Shops = 20;
    private const int Months = 2;

    /// <summary>Writes the files, and returns their number.</summary>
    public static async Task<int> WriteAsync(RetailGenerator retail, string folder, CancellationToken ct)
    {
        var shops = retail.Chain.Shops.OrderBy(shop => shop.Opened).Take(Shops).Index().ToDictionary(s => s.Item.Id, s => s.Index + 1);
        var files = 0;
        using var sales = retail.Sales().Where(sale => shops.ContainsKey(sale.Shop)).GetEnumerator();
        var hasMore = sales.MoveNext();
        for (var day = RetailGenerator.First; day < RetailGenerator.First.AddMonths(Months); day = day.AddDays(1))
        {
            var ofDay = new List<RetailSale>();
            for (; hasMore && DateOnly.FromDateTime(sales.Current.SoldAt) == day; hasMore = sales.MoveNext()) ofDay.Add(sales.Current);
            foreach (var shop in ofDay.GroupBy(sale => shops[sale.Shop]))
            {
                var own = Directory.CreateDirectory(Path.Combine(folder, Invariant($"shop-{shop.Key:00}"))).FullName;
                var lines = shop.Select(sale => LineOf(sale, shop.Key)).Prepend("day,shop,product,quantity,amount\n");
                await File.WriteAllTextAsync(Path.Combine(own, Invariant($"{day:yyyy-MM-dd}.csv")), string.Concat(lines), ct);
                files++;
            }
        }

        return files;
    }

    private static string LineOf(RetailSale sale, int shop) =>
        Invariant($"{sale.SoldAt:dd/MM/yyyy},{shop},{sale.Product},{sale.Quantity},{sale.Quantity * sale.Price / 100m:0.00}\n");
}
