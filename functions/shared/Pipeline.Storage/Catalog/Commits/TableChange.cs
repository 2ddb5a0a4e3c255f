using System.Collections.ObjectModel;
using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>What one commit changes about a dataset.</summary>
/// <param name="Operation">What was done, in Delta's words where it has some: <c>WRITE</c>, <c>DELETE</c>, <c>OPTIMIZE</c>.</param>
internal sealed record TableChange(string Operation)
{
    /// <summary>Files that join the table.</summary>
    public IReadOnlyList<DeltaAdd> Added { get; init; } = [];

    /// <summary>Files that leave it.</summary>
    public IReadOnlyList<DeltaAdd> Removed { get; init; } = [];

    /// <summary>The columns of the files that join it, partition columns among them; null where none are new.</summary>
    public IReadOnlyList<ColumnSchema>? Columns { get; init; }

    /// <summary>The partition columns; null for those that the table has.</summary>
    public IReadOnlyList<string>? PartitionBy { get; init; }

    /// <summary>The columns that compactions sort by; null for those that the table has. It needs <see cref="Columns"/>.</summary>
    public IReadOnlyList<string>? ClusterBy { get; init; }

    /// <summary>How far applications have written with this commit.</summary>
    public IReadOnlyList<DeltaTransaction> Transactions { get; init; } = [];

    /// <summary>Whether the table has other rows afterwards, and not the same in other files.</summary>
    public bool DataChange { get; init; } = true;

    /// <summary>Whether nothing of what was there before stays, so that the table takes the schema of the new files.</summary>
    public bool IsWhole { get; init; }

    /// <summary>Whether the table has <see cref="DeclaredTypes"/> afterwards; null for no change. It needs <see cref="Columns"/>.</summary>
    public bool? DeclaresTypes { get; init; }

    /// <summary>
    /// Columns that take their type from <see cref="Columns"/> instead of a common type: the writer has checked that all values fit.
    /// </summary>
    public IReadOnlyCollection<string> Retyped { get; init; } = [];

    /// <summary>Whether the commit must check that instead, for the table's own rows.</summary>
    public bool Narrows { get; init; }

    /// <summary>
    /// Files that never join the table. The log lists them as removed, so that they are vacuumed and not taken for uploads.
    /// </summary>
    public IReadOnlyList<DeltaAdd> Discarded { get; init; } = [];

    /// <summary>Files of the table that are replaced by others with the same rows.</summary>
    public IReadOnlyList<(DeltaAdd Old, IReadOnlyList<DeltaAdd> New)> Rewritten { get; init; } = [];

    /// <summary>Whether uploads are still committed file by file afterwards; see <see cref="TableRules.AutoCommit"/>.</summary>
    public bool KeepsAutoCommit { get; init; }

    /// <summary>Whether the added files were part of the table under the rules that it has now.</summary>
    public bool IsValidated { get; init; }

    /// <summary>Whether it adds rows that the table's rules apply to. The files that a deletion adds hold only rows that stay.</summary>
    public bool AddsRows => DataChange && Added.Count > 0 && !IsValidated && !DeltaOperations.IsDelete(Operation);

    /// <summary>Whether its files may have other columns than the table: those of an upload, a job's result or a stream.</summary>
    public bool IsPlainWrite => DeltaOperations.IsPlainWrite(Operation);

    /// <summary>The table's constraints, defaults and comments afterwards; null for those that it has.</summary>
    public TableDefinition? Definition { get; init; }

    /// <summary>What the user should know once it is committed.</summary>
    public IReadOnlyList<string> Notices { get; init; } = [];

    /// <summary>The column that is dropped or renamed; null for none.</summary>
    public ColumnRemoval? Removal { get; init; }

    /// <summary>Reads the table as it would be afterwards, and throws to prevent the commit; null for no such check.</summary>
    public Func<DatasetSnapshot, Task<IReadOnlyList<CheckResult>>>? Audit { get; init; }

    /// <summary>What that has found; null without it. The committer sets it.</summary>
    public IReadOnlyList<CheckResult>? CheckResults { get; init; }

    /// <summary>For the refresh of a materialized view, its new state.</summary>
    public ViewState? View { get; init; }

    /// <summary>For a statement that defines a materialized view over a source, the definition. It needs <see cref="Columns"/>.</summary>
    public ViewDefinition? StreamingView { get; init; }

    /// <summary>Table properties that it sets. It needs <see cref="Columns"/>.</summary>
    public IReadOnlyDictionary<string, string> Properties { get; init; } = ReadOnlyDictionary<string, string>.Empty;

    /// <summary>What a job has computed the rows from; null for other writers.</summary>
    public IReadOnlyList<DataSource>? Sources { get; init; }

    /// <summary>Whether <see cref="Sources"/> are those of all rows afterwards, so that the grants on others no longer apply.</summary>
    public bool EndsSources { get; init; }

    /// <summary>For a table's first commit, the user who owns it; null for none. The committer sets it.</summary>
    public string? Creator { get; init; }

    /// <summary>The table's lineage afterwards; null if it stays as it is. The committer sets it.</summary>
    public TableLineage? Lineage { get; init; }

    /// <summary>Whether it applies a policy to the rows that are there, which a materialized view allows too.</summary>
    public bool AppliesPolicy { get; init; }

    /// <summary>The commit's <c>txnId</c>, by which a retry finds that it is done; null for a random one.</summary>
    public string? Id { get; init; }

    /// <summary>For a change that any table of the name would take, what keeps it from being made in two of them.</summary>
    public IdempotencyKey? Key { get; init; }

    /// <summary>Whether every file of the table is checked against the schema, and not only those that the change affects.</summary>
    public bool Repairs { get; init; }

    /// <summary>The log actions that remove and add its files.</summary>
    internal IEnumerable<DeltaAction> FileActions(long now)
    {
        var removed = Removed.Select(file => (File: file, DataChange))
            .Concat(Rewritten.Select(pair => pair.Old).Concat(Discarded).Select(file => (File: file, DataChange: false)));
        foreach (var (file, dataChange) in removed.DistinctBy(remove => remove.File.Key))
            yield return DeltaFiles.Removal(file, dataChange, now);
        foreach (var file in Added)
            yield return new DeltaAction { Add = file with { DataChange = DataChange, Footer = null } };
        foreach (var file in Rewritten.SelectMany(pair => pair.New.Select(copy => AddedRows.AsRewrite(copy, pair.Old))))
            yield return new DeltaAction { Add = file with { DataChange = false, Footer = null } };
    }
}

/// <summary>A change cannot be made, as a table's columns and those of the new files do not go together.</summary>
/// <param name="message">Which, and what to do.</param>
public sealed class IncompatibleColumnsException(string message) : StorageException(message);
