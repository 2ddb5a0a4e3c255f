using System.Text.Json;
using Pipeline.Storage;

namespace Pipeline.Training;

/// <summary>Keeps the latest evaluations of each version beside it, so that they outlive their jobs.</summary>
internal sealed class ModelEvaluations(IObjectStore store)
{
    private const int MaxPerVersion = 20;

    // In a folder, so that it is none of the files that every reader of the model may download.
    private const string FileName = "evaluations/latest.json";

    /// <summary>Adds one, unless its job has done so. Whoever evaluates a model need not have the right to change it.</summary>
    public async Task AddAsync(string name, int version, ModelEvaluation evaluation, CancellationToken ct)
    {
        AccessContext.Leave();
        DataFlow.Leave();
        while (true)
        {
            var stored = await FindAsync(name, version, ct);
            var all = (stored?.Value ?? []).Prepend(evaluation).DistinctBy(one => one.JobId).Take(MaxPerVersion);
            using var json = new MemoryStream(JsonSerializer.SerializeToUtf8Bytes(all, StoredJson.Options));
            try
            {
                var condition = stored is { ETag: var etag } ? WriteCondition.IfMatch(etag) : WriteCondition.IfAbsent;
                await store.WriteAsync(ModelFiles.Container, PathOf(name, version), json, condition, ct);
                return;
            }
            catch (ConditionFailedException)
            {
                // Another evaluation has come first.
            }
        }
    }

    /// <summary>Those whose jobs' results the user may read; null for none. The name of a test set may be open by now.</summary>
    public async Task<IReadOnlyList<ModelEvaluation>?> ListAsync(string name, int version, CancellationToken ct)
    {
        var all = (await FindAsync(name, version, ct))?.Value ?? [];
        return await DataAccess.Of(store).FilterAsync(all, one => DataUse.Result(one.JobId), ct) is [_, ..] shown ? shown : null;
    }

    public Task DeleteAsync(string name, int version, CancellationToken ct) =>
        store.DeleteAsync(ModelFiles.Container, PathOf(name, version), ct);

    private static string PathOf(string name, int version) => ModelFiles.Folder(name, version) + FileName;

    private Task<(ModelEvaluation[] Value, string ETag)?> FindAsync(string name, int version, CancellationToken ct) =>
        store.FindJsonAsync<ModelEvaluation[]>(ModelFiles.Container, PathOf(name, version), StoredJson.Options, ct);
}
