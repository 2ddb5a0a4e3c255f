using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Streams;

/// <summary>A sink whose target must exist before it gets rows.</summary>
internal interface IExternalTableSink : IStreamSink
{
    /// <summary>Checks that the target takes rows with these columns.</summary>
    /// <exception cref="StorageException">It does not, or it cannot be reached.</exception>
    Task CheckTargetAsync(IReadOnlyList<ColumnSchema> columns, CancellationToken ct);
}

/// <summary>Checks the targets of a stream that is being applied. One sink that fails holds up all of the stream's output.</summary>
internal static class SinkTargets
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(10);

    /// <summary>Returns a warning for each target that cannot be written now.</summary>
    /// <exception cref="SpecException">The targets are required, and one has an error that is not transient.</exception>
    public static async Task<List<string>> CheckAsync(CompiledStream stream, bool areRequired, CancellationToken ct)
    {
        var warnings = new List<string>();
        foreach (var sink in stream.Sinks.OfType<IExternalTableSink>())
        {
            if (await FindErrorAsync(sink, stream.Result, ct) is not { } error) continue;
            if (areRequired && !error.IsTransient)
            {
                var columns = string.Join(", ", stream.Result.Select(column => $"{column.Name} {column.Type}"));
                throw new SpecException("/sinks", $"Create or correct {sink.LeavesBy} first, for the columns {columns}. {error.Message}");
            }

            warnings.Add($"The stream stalls until it can write to {sink.LeavesBy}. {error.Message}");
        }

        return warnings;
    }

    private static async Task<StorageException?> FindErrorAsync(
        IExternalTableSink sink, IReadOnlyList<ColumnSchema> columns, CancellationToken ct)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(ct);
        timeout.CancelAfter(s_timeout);
        try
        {
            await sink.CheckTargetAsync(columns, timeout.Token);
            return null;
        }
        catch (StorageException e)
        {
            return e;
        }
        catch (OperationCanceledException) when (!ct.IsCancellationRequested)
        {
            return new StorageException("The server did not respond in time.") { IsTransient = true };
        }
    }
}
