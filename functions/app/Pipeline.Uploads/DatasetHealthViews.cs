using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Uploads;

/// <summary>Describes datasets with their health and their unloaded files. A folder with only such files is described too.</summary>
internal static class DatasetHealthViews
{
    private const int MaxInList = 3;
    private const int MaxInDescription = 1_000;

    public static async Task<IReadOnlyList<DatasetView>> ListAsync(DatasetCatalog catalog, CancellationToken ct)
    {
        var all = (await catalog.Summaries.ListAsync(ct)).FindAll(one => one.Dataset is not null || one.HasUnloadedFiles);
        var health = new TableHealth(catalog);
        return await Concurrent.SelectAsync(all, WithFirstAsync, ct);

        async Task<DatasetView> WithFirstAsync(DatasetSummary summary)
        {
            var dataset = summary.Dataset ?? Empty(summary.Name);
            try
            {
                dataset = await WithHealthAsync(health, dataset, ct);
                return summary.HasUnloadedFiles ? await WithFilesAsync(catalog.Store, dataset, MaxInList, ct) : dataset;
            }
            catch (DataPolicyException e)
            {
                return dataset with { Fault = e.Message };
            }
        }
    }

    public static async Task<DatasetView> DescribeAsync(DatasetCatalog catalog, string name, CancellationToken ct)
    {
        catalog = catalog.ForStatement();
        var health = new TableHealth(catalog);
        try
        {
            var dataset = await WithHealthAsync(health, await catalog.DescribeAsync(name, ct), ct);
            return dataset.Health is null ? dataset : await WithFilesAsync(catalog.Store, dataset, MaxInDescription, ct);
        }
        catch (DatasetNotFoundException)
        {
            var empty = await WithFilesAsync(catalog.Store, Empty(name) with { Rows = 0, Columns = [] }, MaxInDescription, ct);
            if (empty.Unloaded is null) throw;
            var options = LoadOptions.Of((await catalog.Relations.FindAsync(name, ct)).Table).Values;
            return await WithHealthAsync(health, empty with { Options = options.Count > 0 ? options : null }, ct);
        }
    }

    private static async Task<DatasetView> WithHealthAsync(TableHealth health, DatasetView dataset, CancellationToken ct) =>
        ObjectName.IsSegment(dataset.Name) && await health.FindAsync(dataset.Name, ct) is { Count: > 0 } issues
            ? dataset with { Health = $"{HealthIssue.StateOf(dataset.Name, issues)}", Warnings = await health.DescribeAsync(issues, ct) }
            : dataset;

    private static DatasetView Empty(string name) => new(name, 0, 0, [], Fault: $"Dataset '{name}' has no loaded files yet.");

    private static async Task<DatasetView> WithFilesAsync(IObjectStore store, DatasetView dataset, int max, CancellationToken ct)
    {
        var (count, entries) = await UnloadedList.ReadFirstAsync(store, dataset.Name, max, ct);
        return count == 0 ? dataset : dataset with { UnloadedCount = count, Unloaded = entries.ConvertAll(entry => entry.ToView()) };
    }
}
