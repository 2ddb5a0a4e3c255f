using Pipeline.Storage;

namespace Pipeline.Uploads;

/// <summary>Adds to a list of datasets what their logs contain, and which of them are copies. It reads no data files.</summary>
internal static class DatasetDetails
{
    private const int ParallelReads = 16;

    public static async Task<IReadOnlyList<DatasetView>> AddAsync(
        DatasetCatalog datasets, IReadOnlyList<DatasetView> listed, CancellationToken ct)
    {
        var copies = await datasets.Access.CopiesAsync(ct);
        var all = listed.Select(one => one with { IsCopy = copies.Contains(DataUse.Dataset(one.Name)) }).ToArray();
        var options = new ParallelOptions { MaxDegreeOfParallelism = ParallelReads, CancellationToken = ct };
        await Parallel.ForAsync(0, all.Length, options, async (i, token) => all[i] = await WithLogAsync(datasets, all[i], token));
        return all;
    }

    private static async Task<DatasetView> WithLogAsync(DatasetCatalog datasets, DatasetView dataset, CancellationToken ct)
    {
        try
        {
            if (dataset.Fault is not null || (await datasets.Relations.FindAsync(dataset.Name, ct)).Table is not { HasSchema: true } table)
                return dataset;
            var rows = DatasetCatalog.SnapshotOf(table).Files.Select(file => file.Rows).ToList();
            return dataset with { Rows = rows.Contains(null) ? null : rows.Sum(), UpdatedAt = table.CommittedAt };
        }
        catch (StorageException e) when (!e.IsUnavailable)
        {
            return dataset with { Fault = e.Message };
        }
    }
}
