using System.Text;
using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>Passes the name of a job's owner to the tasks that commit to tables: they cannot read the orchestration's input.</summary>
internal static class JobOwnerFile
{
    /// <summary>Its path in the container of jobs.</summary>
    public static string PathOf(string jobId) => $"{jobId}/owner";

    /// <summary>Stores the current caller's name, if there is a caller.</summary>
    public static async Task WriteAsync(IObjectStore store, string jobId, CancellationToken ct)
    {
        if (Caller.Current is not { } caller)
            return;
        using var name = new MemoryStream(Encoding.UTF8.GetBytes(caller.Name));
        await store.WriteAsync(JobFiles.Container, PathOf(jobId), name, WriteCondition.None, ct);
    }

    /// <summary>The owner of the running task's job; null if there is none.</summary>
    public static async Task<string?> ReadCurrentAsync(IObjectStore store, CancellationToken ct) =>
        DataFlow.Current?.JobId is { } jobId && await store.TryReadAllAsync(JobFiles.Container, PathOf(jobId), ct) is { } name
            ? Encoding.UTF8.GetString(name)
            : null;
}
