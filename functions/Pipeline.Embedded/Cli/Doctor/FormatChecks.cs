using Pipeline.Migrations;
using Pipeline.Storage;

namespace Pipeline.Embedded.Cli.Doctor;

/// <summary>The format of the store, and the migrations that it still needs.</summary>
internal static class FormatChecks
{
    private const string Check = "format";

    public static async Task<Finding> InspectAsync(string area, IObjectStore store, CancellationToken ct)
    {
        try
        {
            var (format, _) = await StoreFormat.ReadAsync(store, ct);
            var pending = string.Join("; ", format.PendingSteps().Select(step => step.Title));
            return Finding.Ok(area, Check, pending.Length == 0 ? $"{format.Number}, with no migration pending"
                : $"the next start migrates the store to {StoreFormat.Current}: {pending}");
        }
        catch (NewerStoreException e)
        {
            return Finding.Fault(area, Check, "a later version has migrated the store", e.Message);
        }
    }
}
