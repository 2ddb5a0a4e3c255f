using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Commands;

/// <summary>For <c>output.sameColumns</c>: holds the files of all tasks to the columns of the first one with rows.</summary>
internal sealed class ColumnAgreement(IObjectStore store, JobRun run)
{
    private FirstFile? _first;

    /// <exception cref="InvalidDataException">The file has other columns.</exception>
    public async Task CheckAsync(int task, ParquetFooter footer, CancellationToken ct)
    {
        if (footer.Rows == 0)
            return;
        var own = footer.Columns.Index().ToDictionary(column => column.Item.Name, column => TypeOf(footer, column.Index));
        var (other, expected) = _first ??= await store.GetOrAddAsync(PathOf(run), new FirstFile(task, own), ct);
        if (!own.Keys.ToHashSet().SetEquals(expected.Keys))
        {
            throw new InvalidDataException(
                $"Its rows have the columns {string.Join(", ", own.Keys)}, but those of task {other} {string.Join(", ", expected.Keys)}.");
        }
        if (own.Keys.FirstOrDefault(name => !MayMerge(own[name], expected[name])) is { } column)
            throw new InvalidDataException($"Its column '{column}' is {own[column]}, but that of task {other} is {expected[column]}.");
    }

    /// <summary>Holds the run to the columns of an earlier one, if the tasks that it reuses of that have rows.</summary>
    public async Task InheritAsync(JobRun earlier, IEnumerable<TaskResult> reused, CancellationToken ct)
    {
        var withRows = reused.FirstOrDefault(result => result.Staged.Any(file => !file.IsEmpty));
        if (withRows is not null && await store.FindAsync<FirstFile>(PathOf(earlier), ct) is { } first)
            await store.TryAddAsync(PathOf(run), first with { Task = withRows.Task }, ct);
    }

    public static string PathOf(JobRun run) => $"{run.Folder}columns.json";

    // Null if the column has no values.
    private static string? TypeOf(ParquetFooter footer, int column) =>
        footer.Columns[column].IsUntyped || footer.RowGroups.All(group => group.Chunks[column].Statistics.NullCount == group.Rows)
            ? null : footer.OriginalType(footer.Columns[column]);

    // Whether integers fit beside fractions depends on their values, which the commit checks.
    private static bool MayMerge(string? one, string? other) => one is null || other is null || CommonType.Of(one, other) is not null
        || (DuckDbType.Parse(one).IsNumber && DuckDbType.Parse(other).IsNumber);

    private sealed record FirstFile(int Task, Dictionary<string, string?> Types);
}
