using Pipeline.Storage;

namespace Pipeline.Migrations;

/// <summary>Up to version 1.3, only its time told which version of a spec in the inbox a receipt was for.</summary>
internal sealed class InboxReceipts : IMigration
{
    private const string Container = "jobs";
    private const string Receipts = "receipts/";

    public string Title => "record the versions of specs in the inbox's receipts";

    public async Task RunAsync(IObjectStore store, CancellationToken ct)
    {
        var specs = await store.ListAsync(Container, "inbox/", ct).ToListAsync(ct);
        var receipts = await store.ListAsync(Container, $"{Receipts}inbox/", ct).ToListAsync(ct);
        var answered = from spec in specs
                       join receipt in receipts on Receipts + spec.Path equals receipt.Path
                       where receipt.LastModified >= spec.LastModified
                       select spec;
        await Concurrent.ForEachAsync(answered, spec => store.EditAsync(
            Container, Receipts + spec.Path, receipt => receipt?.TryAdd("sourceVersion", spec.ETag) == true ? receipt : null, ct), ct);
    }
}
