namespace Pipeline.Streams;

/// <summary><c>{ "orders": { "dataset": "executions", "expire": "1h" } }</c>: executes limit orders against the ticks among the rows, and writes
/// what becomes of them to a dataset, a hub, or both.</summary>
internal sealed class OrderSinkKind(BookStore books, DatasetSinkKind datasets, HubSinkKind hubs) : IStreamSinkKind
{
    private static readonly SpecTable Table = new();
    private static readonly SpecTable OrderTable = new();
    private static readonly SpecField<SpecReader?> Orders = Table.Section("orders", OrderTable, "Executes limit orders against the rows that are ticks.");
    private static readonly SpecField<TimeSpan?> Expire = OrderTable.Time("expire", TimeSpan.FromMilliseconds(1), TimeSpan.FromDays(30), "Lifetime of an order.");

    static OrderSinkKind()
    {
        _ = new DatasetSinkKind.SinkFields(OrderTable, required: false);
        _ = new HubSinkKind.SinkFields(OrderTable, required: false);
    }

    public string Field => Orders.Name;

    public SpecTable Fields => Table;

    public IStreamSink? Read(SpecReader reader, StreamSinkContext context)
    {
        if (reader.Read(Orders) is not { } orders)
        {
            reader.Fault(Field, "Must be an object with 'dataset' or 'hub', the destination for executions.");
            return null;
        }

        var sound = true;
        if (context.IsWindowed) Fault("Orders are executed row by row: the query must have no windows.");
        else if (context.Result is { } result && OrderRows.Columns.Where(c => !result.Any(r => r.Name.Equals(c, StringComparison.OrdinalIgnoreCase))).ToList() is { Count: > 0 } missing)
            Fault($"The query's result is missing {string.Join(", ", missing)}. It needs {string.Join(", ", OrderRows.Columns)}; "
                + "a row whose side is null is a tick.");
        var expires = orders.Read(Expire);
        var inner = context with { IsWindowed = false, Result = ExecutionFile.Columns };
        var targets = new List<IStreamSink?>();
        if (orders.Has(datasets.Field)) targets.Add(datasets.Read(orders, inner));
        if (orders.Has(hubs.Field)) targets.Add(hubs.Read(orders, inner));
        if (targets.Count == 0) orders.Fault(null, "Specify a destination for executions: 'dataset', 'hub' or both.");
        orders.End();
        return sound && targets.Count > 0 && targets.TrueForAll(t => t is not null) ? new OrderSink(context.Index, expires, [.. targets.OfType<IStreamSink>()], books) : null;

        void Fault(string detail)
        {
            reader.Fault(Field, detail);
            sound = false;
        }
    }
}
