using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>
/// The defaults that a commit writes into files that lack their column: every engine reads a missing column as null. Statements need none
/// of this, because their queries write all columns.
/// </summary>
/// <param name="ForAdded">Those for the files of an upload, a job or a stream.</param>
/// <param name="ForRetained">That of a column which is added to the rows that the table has.</param>
internal sealed record ColumnDefaults(IReadOnlyList<ColumnDefinition> ForAdded, IReadOnlyList<ColumnDefinition> ForRetained)
{
    public bool IsEmpty => ForAdded.Count + ForRetained.Count == 0;

    /// <summary>Those of a change, after which the table has these columns.</summary>
    /// <inheritdoc cref="ReadAsync" path="/exception"/>
    public static async Task<ColumnDefaults> OfAsync(TableChange change, IReadOnlyList<DeltaColumn> columns, CancellationToken ct)
    {
        if (DeltaOperations.IsBackfill(change.Operation)) return new([], await ReadAsync([columns[^1]], ct));
        return new(change is { IsPlainWrite: true, Added.Count: > 0 } ? await ReadAsync(columns, ct, IsMissing) : [], []);

        bool IsMissing(string column) => change.Columns?.Any(own => SqlNames.Same(own.Name, column)) == false
            || change.Added.Any(file => file.Footer?.Columns.Any(own => SqlNames.Same(own.Name, column)) == false);
    }

    /// <summary>The columns that have a default, once it is known to be safe to run.</summary>
    /// <exception cref="IncompatibleColumnsException">The log has one that is not.</exception>
    public static async Task<List<ColumnDefinition>> ReadAsync(
        IReadOnlyList<DeltaColumn> columns, CancellationToken ct, Func<string, bool>? isWanted = null)
    {
        var found = columns.Where(column => ColumnDefinition.DefaultOf(column) is not null && isWanted?.Invoke(column.Name) != false)
            .Select(ColumnDefinition.Of).ToList();
        foreach (var column in found) await CheckAsync(column.Name, column.Default!, ct);
        return found;
    }

    /// <summary>Checks that a default from a log is safe to run.</summary>
    /// <exception cref="IncompatibleColumnsException">It is not.</exception>
    public static async Task CheckAsync(string column, string sql, CancellationToken ct)
    {
        if (IdentityColumn.Is(sql)) throw new IncompatibleColumnsException(IdentityColumn.OnlyForInsert(column));
        try
        {
            await StoredExpression.ParseAsync(sql, ct);
        }
        catch (SqlException e)
        {
            throw new IncompatibleColumnsException($"The default of column '{column}' is not valid. {e.Reason}");
        }
    }
}
