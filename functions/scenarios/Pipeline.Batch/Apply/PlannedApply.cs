using System.Text.Json.Serialization;
using Pipeline.Sql;

namespace Pipeline.Batch;

/// <summary>What the tasks that write a result do with their rows first, for an <see cref="ApplySpec"/>.</summary>
/// <param name="Distribution">The groups.</param>
/// <param name="Columns">The columns that they write.</param>
[JsonDerivedType(typeof(PlannedFunction), "function")]
[JsonDerivedType(typeof(PlannedFiles), "files")]
internal abstract record PlannedApply(ResultDistribution Distribution, IReadOnlyList<ColumnSchema> Columns)
{
    /// <summary>Its line in the explanation of a plan.</summary>
    public abstract string Describe();

    protected string DescribeGroups() => Distribution.By.Count == 0 ? "each batch" : $"each group by {string.Join(", ", Distribution.By)}";
}

/// <inheritdoc cref="FunctionSpec"/>
internal sealed record PlannedFunction(ResultDistribution Distribution, IReadOnlyList<ColumnSchema> Columns, string Name, int BatchSize)
    : PlannedApply(Distribution, Columns)
{
    public override string Describe() => $"applies function {Name} to {DescribeGroups()}";
}

/// <inheritdoc cref="DistributeSpec"/>
internal sealed record PlannedFiles(ResultDistribution Distribution, IReadOnlyList<ColumnSchema> Columns, bool IsTemporary)
    : PlannedApply(Distribution, Columns)
{
    private static readonly ColumnSchema s_groupStart = new("_group_start", "BOOLEAN");

    public static PlannedFiles Of(DistributeSpec spec, IReadOnlyList<ColumnSchema> rows) =>
        new(spec.Distribution, spec.Distribution.By.Count == 0 ? rows : [.. rows, s_groupStart], spec.IsTemporary);

    public override string Describe() => $"writes {DescribeGroups()} to a file for a command job";

    /// <summary>Writes the rows of a task's query, and returns their number.</summary>
    public Task<long> WriteAsync(DuckDbSession session, string sql, IReadOnlyList<ColumnSchema> rows, string path, CancellationToken ct)
    {
        var marked = Distribution.By.Count == 0 ? sql : Distribution.MarkGroups(sql, rows);
        return session.WriteTypedAsync(marked, Columns, path, ct, DuckDbSession.ShortLived);
    }
}
