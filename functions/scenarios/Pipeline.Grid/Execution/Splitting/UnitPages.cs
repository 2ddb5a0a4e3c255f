using System.Globalization;
using System.Text.Json;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Grid.Splitting;

/// <summary>Keeps a job's units until they are registered, and what its parts are made of.</summary>
internal sealed class UnitPages(IObjectStore store)
{
    public Task WriteAsync(JobRun run, int page, UnitPage units, CancellationToken cancellationToken) => WriteAsync(PathOf(run, "units", page), units, cancellationToken);

    public async Task<UnitPage> ReadAsync(JobRun run, int page, CancellationToken cancellationToken) =>
        await TryReadAsync<UnitPage>(PathOf(run, "units", page), cancellationToken) ?? throw new InvalidDataException($"{JobFiles.Container}/{PathOf(run, "units", page)} is missing.");

    /// <summary>Keeps what a part of the result holds. It is written behind the part's file, which is whole then.</summary>
    /// <remarks>A report that exists stays, as an audit may have changed it.</remarks>
    public async Task WriteAsync(JobRun run, int part, PartReport report, CancellationToken cancellationToken)
    {
        try
        {
            await WriteAsync(PathOf(run, "parts", part), report, WriteCondition.IfAbsent, cancellationToken);
        }
        catch (ConditionFailedException)
        {
            // The task has run twice.
        }
    }

    /// <summary>Changes the report of a part, and returns the new one.</summary>
    /// <exception cref="ConditionFailedException">Another task has changed the report meanwhile.</exception>
    public async Task<PartReport> UpdatePartAsync(JobRun run, int part, Func<PartReport, PartReport> change, CancellationToken ct)
    {
        var path = PathOf(run, "parts", part);
        var (stored, etag) = await store.FindJsonAsync<PartReport>(JobFiles.Container, path, StoredJson.Options, ct)
            ?? throw new InvalidDataException($"{JobFiles.Container}/{path} is missing.");
        var changed = change(stored);
        await WriteAsync(path, changed, WriteCondition.IfMatch(etag), ct);
        return changed;
    }

    public Task<PartReport?> FindPartAsync(JobRun run, int part, CancellationToken cancellationToken) => TryReadAsync<PartReport>(PathOf(run, "parts", part), cancellationToken);

    /// <summary>The parts that are written, in order.</summary>
    public async Task<List<PartReport>> ReadPartsAsync(JobRun run, CancellationToken ct)
    {
        var files = await store.ListSortedAsync(JobFiles.Container, $"{JobFiles.Work(run.JobId, run.Run)}parts/", ct).ToListAsync(ct);
        return [.. (await Concurrent.SelectAsync(files, file => TryReadAsync<PartReport>(file.Path, ct), ct)).OfType<PartReport>()];
    }

    /// <summary>Records that all pages of a run are written.</summary>
    public Task WriteAsync(JobRun run, GridShape shape, CancellationToken ct) => WriteAsync(ShapeOf(run), shape, ct);

    public Task<GridShape?> FindShapeAsync(JobRun run, CancellationToken ct) => TryReadAsync<GridShape>(ShapeOf(run), ct);

    /// <summary>The units of a part: those of the first task that asks. After a restart, two tasks may differ in them.</summary>
    public async Task<IReadOnlyList<int>> ClaimAsync(GridUnits task, CancellationToken ct)
    {
        var path = PathOf(task.Job, "claims", task.Part);
        using var units = new MemoryStream(JsonSerializer.SerializeToUtf8Bytes(task.Units, StoredJson.Options));
        try
        {
            await store.WriteAsync(JobFiles.Container, path, units, WriteCondition.IfAbsent, ct);
            return task.Units;
        }
        catch (ConditionFailedException)
        {
            return await TryReadAsync<int[]>(path, ct) ?? throw new InvalidDataException($"{JobFiles.Container}/{path} is missing.");
        }
    }

    private static string ShapeOf(JobRun run) => $"{JobFiles.Work(run.JobId, run.Run)}shape.json";

    private Task<ObjectInfo> WriteAsync<T>(string path, T document, CancellationToken cancellationToken) =>
        WriteAsync(path, document, WriteCondition.None, cancellationToken);

    private Task<ObjectInfo> WriteAsync<T>(string path, T document, WriteCondition condition, CancellationToken ct) => store.WriteAsync(
        JobFiles.Container, path, new MemoryStream(JsonSerializer.SerializeToUtf8Bytes(document, StoredJson.Options)), condition, ct);

    private async Task<T?> TryReadAsync<T>(string path, CancellationToken cancellationToken)
        where T : class => await store.TryReadAllAsync(JobFiles.Container, path, cancellationToken) is { } bytes ? JsonSerializer.Deserialize<T>(bytes, StoredJson.Options) : null;

    private static string PathOf(JobRun run, string kind, int number) => string.Create(CultureInfo.InvariantCulture, $"{JobFiles.Work(run.JobId, run.Run)}{kind}/{number:D6}.json");
}
