using System.Globalization;

namespace Pipeline.Benchmarks.Backlog;

/// <summary>
/// Debezium's events for the tables <c>orders</c> and <c>customers</c>: a snapshot with ten orders per customer, and then an update of
/// every fifth row. Each table has two files, split by the parity of the key, and one that is unsplit.
/// </summary>
/// <param name="Folder">The folder with the files.</param>
/// <param name="Orders">The number of orders.</param>
/// <param name="Events">The number of events; an update is one.</param>
/// <param name="Totals">For each region, the number and the amount of its orders in the end.</param>
internal sealed record TableChanges(string Folder, int Orders, int Events, (long Count, long Amount)[] Totals)
{
    private const int Regions = 1_000;
    private const int MaxAmount = 1_000;

    public static TableChanges Write(string folder, int orders)
    {
        var random = new Random(7);
        var (regions, customers, amounts) = (new int[orders / 10], new int[orders], new int[orders]);
        var events = Write(folder, "customers", regions.Length, random,
            id => regions[id] = random.Next(Regions), id => $$"""{"id":{{id}},"region":{{regions[id]}}}""");
        events += Write(folder, "orders", orders, random,
            id => (customers[id], amounts[id]) = (random.Next(regions.Length), random.Next(MaxAmount)),
            id => $$"""{"id":{{id}},"customer":{{customers[id]}},"amount":{{amounts[id]}}}""");
        var totals = new (long Count, long Amount)[Regions];
        foreach (var (customer, amount) in customers.Zip(amounts))
            totals[regions[customer]] = (totals[regions[customer]].Count + 1, totals[regions[customer]].Amount + amount);
        return new TableChanges(folder, orders, events, totals);
    }

    private static int Write(string folder, string table, int rows, Random random, Action<int> change, Func<int, FormattableString> row)
    {
        var parts = Directory.CreateDirectory(Path.Combine(folder, table)).FullName;
        using StreamWriter all = new(Path.Combine(folder, $"{table}.jsonl")),
            even = new(Path.Combine(parts, "0.jsonl")), odd = new(Path.Combine(parts, "1.jsonl"));
        var events = rows + (rows / 5);
        for (var i = 0; i < events; i++)
        {
            var id = i < rows ? i : random.Next(rows);
            var before = i < rows ? "null" : row(id).ToString(CultureInfo.InvariantCulture);
            change(id);
            var line = $$"""{"id":{{id}},"op":"{{(i < rows ? 'r' : 'u')}}","before":{{before}},"after":"""
                + $"{row(id).ToString(CultureInfo.InvariantCulture)}}}";
            all.WriteLine(line);
            (id % 2 == 0 ? even : odd).WriteLine(line);
        }

        return events;
    }
}
