namespace Pipeline.Sql;

/// <summary>Which rows of a scan the operators above it need. A scan may emit more.</summary>
internal abstract record RowDemand
{
    /// <summary>The same demand on an input; null if that lacks one of its columns.</summary>
    public abstract RowDemand? Over(Func<PlanColumn, PlanColumn?> inputColumn);
}

/// <summary>The first rows, as for a LIMIT without an order.</summary>
internal sealed record FirstRows(long Count) : RowDemand
{
    public override RowDemand Over(Func<PlanColumn, PlanColumn?> inputColumn) => this;
}

/// <summary>The first rows in each of some orders, with their ties, as for a top N, a minimum or a maximum.</summary>
internal sealed record TopRows(long Count, IReadOnlyList<SortKey> Orders) : RowDemand
{
    public override RowDemand? Over(Func<PlanColumn, PlanColumn?> inputColumn)
    {
        var orders = new List<SortKey>();
        foreach (var order in Orders)
        {
            if (order.Value.AsColumn is not { } own || inputColumn(own) is not { } column) return null;
            orders.Add(order with { Value = SqlExpr.Of(column) });
        }

        return this with { Orders = orders };
    }
}
