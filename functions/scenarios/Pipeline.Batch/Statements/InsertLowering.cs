using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>Lowers an INSERT to the SELECT of its rows, with their defaults and the numbers of their identity columns.</summary>
internal sealed class InsertLowering(QueryLowering lowering, LoweredQuery job, DatasetSnapshot dataset, StatementTarget target)
{
    private readonly List<DatasetColumn> _identities = [.. dataset.Columns.Where(column => IdentityColumn.Is(column.Default))];

    /// <summary>The SELECT, with the columns and types of the target.</summary>
    public async Task<string> LowerAsync(InsertStatement insert, CancellationToken ct)
    {
        insert = await FillAsync(insert, ct);
        var rows = await InsertedRows.BindAsync(insert, sql => lowering.DescribeAsync(job, sql, ct));
        var named = insert.ByName ? rows.Columns.Select(column => column.Name) : insert.Columns;
        var omitted = _identities.FindAll(column => named?.Contains(column.Name, StringComparer.OrdinalIgnoreCase) == false);
        if (omitted.Count == 0) return ChangeQuery.Of(insert, target, rows);

        var count = lowering.IsForJob ? await lowering.CountAsync(job, $"{insert.With} SELECT count(*) FROM ({rows.Query})", ct) : 0;
        var defaults = target.Defaults.ToDictionary();
        foreach (var column in omitted)
        {
            defaults[column.Name] = $"CASE WHEN row_number() OVER () <= {SqlText.Number(count)} "
                + $"THEN {SqlText.Number(await DrawAsync(column, count, ct))} + row_number() OVER () "
                + "ELSE error('The query has more rows than when its identity column was counted. Save them to a table first.') END";
        }

        return ChangeQuery.Of(insert, target with { Defaults = defaults }, rows);
    }

    // The first pass counts the keywords DEFAULT of each identity column.
    private async Task<InsertStatement> FillAsync(InsertStatement insert, CancellationToken ct)
    {
        var last = _identities.ToDictionary(column => column.Name, _ => 0L);
        var filled = DefaultValues.Fill(insert, target, Next);
        var used = _identities.FindAll(column => last[column.Name] > 0);
        foreach (var column in used) last[column.Name] = await DrawAsync(column, last[column.Name], ct);
        return used.Count == 0 ? filled : DefaultValues.Fill(insert, target, Next);

        string Next(ColumnSchema column) =>
            last.TryGetValue(column.Name, out var number) ? SqlText.Number(last[column.Name] = number + 1) : target.DefaultOf(column);
    }

    private async Task<long> DrawAsync(DatasetColumn column, long count, CancellationToken ct) =>
        lowering.IsForJob && count > 0 ? await new IdentityCounters(lowering.Datasets).DrawAsync(dataset, column, count, ct) : 0;
}
