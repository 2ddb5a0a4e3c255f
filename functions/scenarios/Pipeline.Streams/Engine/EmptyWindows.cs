using Pipeline.Sql;

namespace Pipeline.Streams;

/// <summary>Gives windows without events the state of no events, from the first window that had one on.</summary>
internal sealed class EmptyWindows(DuckDbSession session, WindowedPlan plan, StreamWindow window, WindowState state, long since)
{
    /// <summary>The max number of windows that one jump of the watermark fills: a wrong clock must not produce millions.</summary>
    public const int MaxAtOnce = 10_000;

    /// <summary>Adds a state to the block for each window that ends between two watermarks and has none there.</summary>
    /// <returns>How many were added.</returns>
    public long Fill(long after, long upTo, CancellationToken cancellationToken)
    {
        state.NoteFirstPane();
        if (state.Position.FirstPane is not { } first) return 0;
        var windows = new List<(long, long)>();
        for (var end = window.ClosingAt(upTo); end > Math.Max(after, first) && windows.Count < MaxAtOnce; end = window.ClosingAt(end - 1))
        {
            var start = window.OldestOpen(end - 1);
            if (start < since) break;
            windows.Add((start, end));
        }

        return Fill(windows, cancellationToken);
    }

    /// <summary>Adds a state to the block for each of some windows that has none there.</summary>
    public long Fill(IReadOnlyList<(long Start, long End)> windows, CancellationToken cancellationToken)
    {
        if (windows.Count == 0) return 0;
        const string Bounds = $"{WindowSql.Start}, {WindowSql.End}";
        using var insert = session.Prepare(
            $"INSERT INTO {plan.Block} BY NAME SELECT *, make_timestamp({WindowSql.Start}) AS {plan.Pane}, "
            + $"make_timestamp({WindowSql.End}) AS {plan.EndColumn}, 0 AS {WindowSql.Revision} "
            + $"FROM (FROM {WindowSql.Values(windows)} "
            + $"EXCEPT SELECT {Bounds} FROM {plan.Block}), ({plan.EmptyStateSql})");
        return insert.Run(cancellationToken);
    }
}
