using System.Text.Json;
using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Streams;

/// <summary>Serves the changelog of a live view in pages. The cursor has all state, and a page is read with its user's rights.</summary>
internal sealed class ViewSubscriptions(DatasetCatalog datasets, Changelog changelog, TimeProvider time)
{
    private static readonly TimeSpan s_pollInterval = TimeSpan.FromMilliseconds(500);

    /// <summary>The page after a cursor, or the first. It waits some time for a change.</summary>
    /// <exception cref="ConflictException">The dataset is no live view.</exception>
    public async Task<ViewChanges> ReadAsync(string name, ChangeCursor? cursor, int top, TimeSpan wait, CancellationToken ct)
    {
        var (view, started) = ((await datasets.FindAsync(name, ct)).Name, time.GetTimestamp());
        while (true)
        {
            var table = await changelog.FindAsync(view, ct)
                ?? throw new ConflictException($"'{name}' is not a live view, so it has no changelog. Query it instead.");
            var page = await ReadAsync(table, cursor, top, ct);
            if (page.Reset || page.Cursor != cursor!.ToString() || time.GetElapsedTime(started) >= wait) return page;
            await Task.Delay(s_pollInterval, time, ct);
        }
    }

    private async Task<ViewChanges> ReadAsync(DeltaSnapshot table, ChangeCursor? cursor, int top, CancellationToken ct)
    {
        var start = ChangeCursor.StartOf(table);
        try
        {
            if (cursor?.Table == start.Table && cursor.To <= table.Version) return await ContinueAsync(table, cursor, top, ct);
        }
        catch (UntrackedRowsException)
        {
            // The subscriber has fallen behind the log.
        }

        return await ContinueAsync(table, start, top, ct) with { Reset = true };
    }

    private async Task<ViewChanges> ContinueAsync(DeltaSnapshot table, ChangeCursor at, int top, CancellationToken ct)
    {
        if (at.IsAtVersion) at = at with { To = Math.Min(table.Version, at.From + Changelog.MaxCommits) };
        var splits = at.From == ChangeCursor.Empty ? await changelog.SnapshotAsync(table, at.To, ct)
            : await changelog.ChangesAsync(table, (at.From, at.To), skipsErasures: false, ct);
        var columns = DatasetCatalog.SnapshotOf(table, []).Table("view").Columns;
        var values = string.Join(", ", columns.Select(column => ResultValues.Json(SqlText.Name(column.Name), column.Type)));
        var projection = new ChangeProjection([.. columns.Select(one => one.Name)], $"json_array({values})");
        var rows = at.Split >= splits.Count ? []
            : await changelog.ReadAsync(table, splits[(int)at.Split], projection, (at.Row, top + 1), ct).FirstOrDefaultAsync(ct) ?? [];

        var next = rows.Count > top ? at with { Row = at.Row + top } : at with { Split = Math.Min(at.Split, splits.Count) + 1, Row = 0 };
        if (next.Split >= splits.Count) next = new ChangeCursor(at.Table, at.To, at.To);
        var changes = rows.Take(top).ToLookup(row => row.IsDelete, row => JsonElement.Parse(JsonRows.QuoteNonFinite(row.Json)));
        return new ViewChanges(
            [.. columns.Select(column => new ResultColumn(column.Name, column.Type))], Reset: false, [.. changes[true]],
            [.. changes[false]], next.IsAtVersion, next.ToString());
    }
}
