using Pipeline.Storage;

namespace Pipeline.Migrations;

/// <summary>
/// Early releases stored the values that a running erasure looks for beside the signing keys, in the account that has blob versions.
/// </summary>
internal sealed class SubjectRequests : IMigration
{
    private const string Container = "subject-secrets";
    private const string Folder = "requests/";

    public string Title => "delete the requests of interrupted erasures";

    // The versions that this leaves are deleted by each erasure, which reports it if the app may not do that.
    public async Task RunAsync(IObjectStore store, CancellationToken ct) => await Concurrent.ForEachAsync(
        await store.ListAsync(Container, Folder, ct).ToListAsync(ct), request => store.DeleteAsync(Container, request.Path, ct), ct);
}
