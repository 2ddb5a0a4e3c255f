using Pipeline.Storage;

namespace Pipeline.Uploads;

/// <summary>Adds the files that are not loaded to the descriptions of datasets. A folder with only such files is described too.</summary>
internal static class UnloadedViews
{
    private const int MaxInList = 3;
    private const int MaxInDescription = 1_000;

    public static async Task<IReadOnlyList<DatasetView>> ListAsync(DatasetCatalog catalog, CancellationToken ct)
    {
        var all = (await catalog.Summaries.ListAsync(ct)).FindAll(one => one.Dataset is not null || one.HasUnloadedFiles);
        return await Concurrent.SelectAsync(all, WithFirstAsync, ct);

        async Task<DatasetView> WithFirstAsync(DatasetSummary summary)
        {
            var dataset = summary.Dataset ?? Empty(summary.Name);
            try
            {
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
        try
        {
            return await WithFilesAsync(catalog.Store, await catalog.DescribeAsync(name, ct), MaxInDescription, ct);
        }
        catch (DatasetNotFoundException)
        {
            var empty = await WithFilesAsync(catalog.Store, Empty(name) with { Rows = 0, Columns = [] }, MaxInDescription, ct);
            if (empty.Unloaded is null) throw;
            return empty;
        }
    }

    private static DatasetView Empty(string name) => new(name, 0, 0, [], Fault: $"Dataset '{name}' has no loaded files yet.");

    private static async Task<DatasetView> WithFilesAsync(IObjectStore store, DatasetView dataset, int max, CancellationToken ct)
    {
        var (count, entries) = await UnloadedList.ReadFirstAsync(store, dataset.Name, max, ct);
        return count == 0 ? dataset : dataset with { UnloadedCount = count, Unloaded = entries.ConvertAll(entry => entry.ToView()) };
    }
}
