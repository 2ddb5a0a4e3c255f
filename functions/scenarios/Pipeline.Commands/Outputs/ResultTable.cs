using Parquet;
using Parquet.Schema;
using Pipeline.Jobs;

namespace Pipeline.Commands;

/// <summary>The result of a command job: a row for each task, or for each host of a gang.</summary>
internal static class ResultTable
{
    public static IReadOnlyList<ResultColumn> Columns { get; } =
    [
        new("task", "INTEGER"), new("input", "VARCHAR"), new("status", "VARCHAR"), new("exit_code", "INTEGER"), new("attempts", "INTEGER"),
        new("seconds", "DOUBLE"), new("files", "INTEGER"), new("error", "VARCHAR"), new("cpu_seconds", "DOUBLE"),
        new("peak_memory", "BIGINT"), new("archive", "VARCHAR"),
    ];

    public static async Task<Stream> WriteAsync(CommandPlan plan, IReadOnlyList<TaskResult> results, CancellationToken ct)
    {
        DataField[] fields =
        [
            .. Columns.Select(column => column.Type switch
            {
                "INTEGER" => new DataField<int?>(column.Name),
                "DOUBLE" => new DataField<double?>(column.Name),
                "BIGINT" => new DataField<long?>(column.Name),
                _ => (DataField)new DataField<string>(column.Name),
            }),
        ];
        var stream = new MemoryStream();
        await using (var writer = await ParquetWriter.CreateAsync(new ParquetSchema(fields), stream, cancellationToken: ct))
        {
            using var group = writer.CreateRowGroup();
            await IntegersAsync(0, result => result.Task);
            await StringsAsync(1, result => plan.Tasks.ElementAtOrDefault(result.Task)?.Input is { Length: > 0 } input ? input : null);
            await StringsAsync(2, result => result.Exit.Error is not null ? "Failed" : result.IsReused ? "Reused" : "Completed");
            await IntegersAsync(3, result => result.Exit.Code);
            await IntegersAsync(4, result => result.Attempts);
            await SecondsAsync(5, result => result.Seconds);
            await IntegersAsync(6, result => result.Files);
            await StringsAsync(7, result => result.Exit.Error);
            await SecondsAsync(8, result => result.Usage?.CpuSeconds);
            await group.WriteAsync<long>(fields[9], results.Select(result => result.Usage?.PeakMemory).ToArray(), cancellationToken: ct);
            await StringsAsync(10, result => result.Archive);
            group.CompleteValidate();

            Task IntegersAsync(int column, Func<TaskResult, int?> value) =>
                group.WriteAsync<int>(fields[column], results.Select(value).ToArray(), cancellationToken: ct);

            Task SecondsAsync(int column, Func<TaskResult, double?> value) => group.WriteAsync<double>(fields[column],
                results.Select(result => value(result) is { } time ? Math.Round(time, 3) : (double?)null).ToArray(), cancellationToken: ct);

            Task StringsAsync(int column, Func<TaskResult, string?> value) =>
                group.WriteAsync(fields[column], results.Select(value).ToArray());
        }
        stream.Position = 0;
        return stream;
    }
}
