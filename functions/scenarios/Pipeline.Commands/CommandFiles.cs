using System.Globalization;
using System.Text.Json;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Commands;

/// <summary>The blobs of a command job's run.</summary>
internal static class CommandFiles
{
    /// <summary>The folder of the <see cref="TaskResult"/>s of an array job, and of the latest of a gang's hosts.</summary>
    public static string Results(this JobRun run) => $"{run.Folder}tasks/";

    /// <summary>The <see cref="TaskResult"/>s that count, once enough tasks have succeeded.</summary>
    public static string FinalResults(this JobRun run) => $"{run.Folder}results.json";

    /// <summary>The <see cref="JobOutput"/>, once it is committed.</summary>
    public static string Output(this JobRun run) => $"{run.Folder}output.json";

    /// <summary>The folder of the markers of <see cref="ProgramSession"/>s.</summary>
    public static string Running(this JobRun run) => $"{run.Folder}running/";

    /// <summary>The folder of the files that wait for the commit.</summary>
    public static string Staged(this JobRun run) => $"{run.Folder}staged/";

    /// <summary>The folder of all attempts of a gang.</summary>
    public static string Gang(this JobRun run) => $"{run.Folder}gang/";

    /// <summary>The folder, in the container of results, of the tar files with the artifacts.</summary>
    public static string Archives(this JobRun run) => $"{JobFiles.Result(run.JobId)}{run.Run}/files/";

    public static string Number(int number) => number.ToString("D6", CultureInfo.InvariantCulture);

    public static async Task<T?> FindAsync<T>(this IObjectStore store, string path, CancellationToken ct)
        where T : class => (await store.FindJsonAsync<T>(JobFiles.Container, path, StoredJson.Options, ct))?.Value;

    /// <summary>The last run of a job; null if none has begun.</summary>
    public static async Task<JobRun?> FindRunAsync(this IObjectStore store, string jobId, CancellationToken ct) =>
        await LastRun.FindAsync(store, jobId, ct) is { } run ? new JobRun(jobId, run) : null;

    public static Task PutAsync<T>(this IObjectStore store, string path, T value, CancellationToken ct) =>
        store.WriteAsync(JobFiles.Container, path, Json(value), WriteCondition.None, ct);

    /// <summary>Writes a document, unless there is one.</summary>
    public static async Task<bool> TryAddAsync<T>(this IObjectStore store, string path, T value, CancellationToken ct)
    {
        try
        {
            await store.WriteAsync(JobFiles.Container, path, Json(value), WriteCondition.IfAbsent, ct);
            return true;
        }
        catch (ConditionFailedException)
        {
            return false;
        }
    }

    /// <summary>The same, returning the document that is there.</summary>
    public static async Task<T> GetOrAddAsync<T>(this IObjectStore store, string path, T value, CancellationToken ct) =>
        await store.TryAddAsync(path, value, ct) ? value : await store.ReadJsonAsync<T>(JobFiles.Container, path, StoredJson.Options, ct);

    /// <summary>Copies a blob, unless the target exists.</summary>
    public static async Task<ObjectInfo> CopyAsync(
        this IObjectStore store, (string Container, string Path) from, (string Container, string Path) to, CancellationToken ct)
    {
        await using var content = await store.OpenReadAsync(from.Container, from.Path, ct);
        return await store.CommitAsync(to.Container, to.Path, content, ct);
    }

    public static Task DeleteAllAsync(
        this IObjectStore store, string container, string folder, Func<string, bool> isMeant, CancellationToken ct) =>
        Parallel.ForEachAsync(store.ListAsync(container, folder, ct).Where(blob => isMeant(blob.Path)), Concurrently(ct),
            async (blob, token) => await store.DeleteAsync(container, blob.Path, token));

    public static ParallelOptions Concurrently(CancellationToken ct) => new() { MaxDegreeOfParallelism = 16, CancellationToken = ct };

    private static MemoryStream Json<T>(T value) => new(JsonSerializer.SerializeToUtf8Bytes(value, StoredJson.Options));
}
