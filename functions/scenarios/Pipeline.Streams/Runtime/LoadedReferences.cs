using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Streams;

/// <summary>The versions of the reference tables that a partition has loaded.</summary>
internal sealed class LoadedReferences
{
    private readonly Dictionary<string, string> _versions = new(StringComparer.OrdinalIgnoreCase);

    /// <summary>Set if the last refresh could not read a table.</summary>
    public StreamAlarm? Alarm { get; private set; }

    public Dictionary<string, string> VersionsByDataset(ActiveStream stream) => stream.Spec.Tables
        .Where(table => _versions.ContainsKey(table.Key)).DistinctBy(table => table.Value)
        .ToDictionary(table => table.Value, table => _versions[table.Key]);

    /// <summary>Loads the tables that have a new version, and returns whether there was one.</summary>
    public async Task<bool> RefreshAsync(PartitionSession session, WorkerServices services, CancellationToken cancellationToken)
    {
        var changed = false;
        Alarm = null;
        foreach (var table in session.Stream.Query.References)
        {
            var dataset = session.Stream.Spec.Tables.First(t => t.Key.Equals(table.Name, StringComparison.OrdinalIgnoreCase)).Value;
            try
            {
                var (version, file) = await services.References.GetAsync(table, dataset, cancellationToken);
                if (_versions.GetValueOrDefault(table.Name) == version)
                    continue;
                await session.Task.SetReferenceAsync(table.Name, [new ParquetFile(file)], cancellationToken);
                _versions[table.Name] = version;
                changed = true;
            }
            catch (StorageException e) when (_versions.ContainsKey(table.Name))
            {
                Alarm = new StreamAlarm(StreamAlarm.ReferenceStale,
                    $"Reference table '{table.Name}' cannot be refreshed; the previous data is still used: {e.Message}",
                    services.Time.GetUtcNow());
            }
        }

        return changed;
    }
}
