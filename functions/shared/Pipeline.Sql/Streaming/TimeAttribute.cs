namespace Pipeline.Sql;

internal enum TimeAttributeKind
{
    EventTime,
    WindowStart,
    WindowEnd,
}

/// <summary>A column of a stream's result for which the stream has a watermark.</summary>
internal sealed record TimeAttribute(string Column, TimeAttributeKind Kind)
{
    /// <summary>Those of a planned query.</summary>
    public static List<TimeAttribute> AllOf(BoundStream query, StreamPlan plan)
    {
        if (plan is ProcessPlan or MaintainedPlan) return [];
        if (plan is StatePlan)
        {
            if (query.Windows.ToList() is not [{ Window: var window }]) return [];
            // A session that is still open may have begun at any time.
            var starts = window.Call.Function == "session" ? [] : Copies(window.Start, TimeAttributeKind.WindowStart);
            return [.. starts, .. Copies(window.End, TimeAttributeKind.WindowEnd)];
        }

        if (plan is RowPlan && query.Scans(query.Root).Count() > 1)
        {
            // A column of a union must be the event time on every side.
            return Named(query.KeyColumns(query.Root, TimeOf) ?? [], TimeAttributeKind.EventTime);
        }

        // Only the first source has an event in each row.
        var first = query.Scans(query.Root).First();
        var isOptional = query.Root.Descendants().Any(node => node is JoinNode { Kind: JoinKind.Full });
        return query.TimeOf(first) is { } time && !isOptional ? Copies(time, TimeAttributeKind.EventTime) : [];

        List<TimeAttribute> Copies(PlanColumn column, TimeAttributeKind kind)
        {
            var groups = query.Root.Descendants().OfType<AggregateNode>().SelectMany(node => node.Groups);
            var copies = groups.Where(group => group.Value.AsColumn == column).Select(group => group.Column).Append(column)
                .SelectMany(own => StreamShape.CopiesOf(own, query.Root)).ToHashSet();
            return Named(copies, kind);
        }

        HashSet<PlanColumn>? TimeOf(PlanNode node) =>
            node is ScanNode scan && query.Changes(scan) ? [.. scan.Read.Where(column => column == query.TimeOf(scan))] : null;

        List<TimeAttribute> Named(HashSet<PlanColumn> columns, TimeAttributeKind kind)
        {
            var stored = ParquetCarrier.WithStoredNames(plan.Result);
            return query.Root.PositionsOf(columns).ConvertAll(position => new TimeAttribute(stored[position].Name, kind));
        }
    }
}
