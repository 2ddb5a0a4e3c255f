using System.Text.Json;
using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>A runner, as of its last poll.</summary>
/// <param name="State">What the runner has reported.</param>
/// <param name="SeenAt">The time of that poll.</param>
/// <param name="DueAt">When it must have polled again.</param>
internal sealed record PresentRunner(RunnerState State, DateTimeOffset SeenAt, DateTimeOffset DueAt);

/// <summary>Stores a blob for each runner that has polled and has not left.</summary>
internal sealed class RunnerPresence(IObjectStore store, TimeProvider time)
{
    private const string Folder = "presence/";

    private static readonly TimeSpan s_retention = TimeSpan.FromHours(1);

    public Task NoteAsync(RunnerPool pool, RunnerState state, TimeSpan validFor, CancellationToken ct) => store.WriteJsonAsync(
        RunnerFiles.Container, PathOf($"{pool.Name}/{state.Name}"),
        new PresentRunner(state, time.GetUtcNow(), time.GetUtcNow() + validFor), JsonSerializerOptions.Web, ct);

    public Task<PresentRunner?> FindAsync(RunnerPool pool, string name, CancellationToken ct) =>
        store.TryReadJsonAsync<PresentRunner>(RunnerFiles.Container, PathOf($"{pool.Name}/{name}"), ct);

    /// <summary>Removes a runner, given by its <see cref="RunnerPool.LabelOf"/>. It is back with its next poll.</summary>
    public Task RemoveAsync(string label, CancellationToken ct) => store.DeleteAsync(RunnerFiles.Container, PathOf(label[1..]), ct);

    /// <summary>The runners of a pool that were seen within the last hour, by name.</summary>
    public async Task<List<PresentRunner>> ListAsync(RunnerPool pool, CancellationToken ct)
    {
        var recent = await ListBlobsAsync(pool.Name, ct).Where(blob => !IsOld(blob)).ToListAsync(ct);
        var runners = await Concurrent.SelectAsync(
            recent, blob => store.TryReadJsonAsync<PresentRunner>(blob.Container, blob.Path, ct), ct);
        return [.. runners.OfType<PresentRunner>().OrderBy(runner => runner.State.Name, StringComparer.Ordinal)];
    }

    public Task DeleteOldAsync(string pool, CancellationToken ct) => store.DeleteAllAsync(ListBlobsAsync(pool, ct).Where(IsOld), ct);

    public Task DeleteAllAsync(string pool, CancellationToken ct) => store.DeleteAllAsync(ListBlobsAsync(pool, ct), ct);

    private static string PathOf(string runner) => $"{Folder}{runner}.json";

    private IAsyncEnumerable<ObjectInfo> ListBlobsAsync(string pool, CancellationToken ct) =>
        store.ListAsync(RunnerFiles.Container, $"{Folder}{pool}/", ct);

    private bool IsOld(ObjectInfo blob) => time.GetUtcNow() - blob.LastModified > s_retention;
}
