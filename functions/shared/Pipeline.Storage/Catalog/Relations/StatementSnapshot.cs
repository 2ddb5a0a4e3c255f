namespace Pipeline.Storage;

/// <summary>
/// Makes the tables of a statement those of one moment, although each has a log of its own. A version was the latest from the time that it
/// was first seen until the start of a probe that found none after it. So tables that were cached before the statement need no request.
/// </summary>
internal sealed class StatementSnapshot(DatasetCatalog statement)
{
    private const int MaxAttempts = 50;

    private readonly RelationCatalog _relations = statement.Relations;

    /// <summary>Resolves the names that a statement reads again, until their versions fit together.</summary>
    /// <exception cref="StorageException">They never do, or the statement's transaction depends on earlier versions.</exception>
    public async Task EnsureAsync(IEnumerable<string> read, CancellationToken ct)
    {
        var names = read.Where(name => ObjectName.IsSegment(name) && !ConnectedName.Is(name)).Distinct().ToList();
        var tables = names.Count > 1 ? await AlignAsync(names, ct) : [];
        if (await statement.Log.FindTransactionAsync(ct) is not { } record) return;

        // A changed table is as it was when the statement arrived, and the others may be newer.
        var changed = record.Tables
            .Where(own => tables.Count > 1 && names.Contains(own.Name) && !own.IsReserved && record.DefinitionOf(own.Name) is null)
            .Select(own => new ReadVersion(own.Name, own.Id, own.Version));
        var committed = statement.Log.Committed;
        await Concurrent.ForEachAsync(record.Reads.UnionBy(changed, version => version.Name), async version =>
        {
            var latest = await committed.FindAsync(version.Name, ct);
            await Conflicts.EnsureReadHoldsAsync(committed, version, await committed.Locks.WaitForReaderAsync(latest, ct), ct);
        }, ct);
    }

    private async Task<List<DeltaSnapshot>> AlignAsync(List<string> names, CancellationToken ct)
    {
        List<(string, long)> before = [];
        for (var attempt = 1; attempt <= MaxAttempts; attempt++)
        {
            var relations = await Concurrent.SelectAsync(names, name => _relations.FindOrUnreadableAsync(name, ct), ct);
            var tables = relations.Select(relation => relation.Table).OfType<DeltaSnapshot>().ToList();
            var committed = tables.FindAll(table => !table.IsStaged);
            var versions = committed.ConvertAll(table => (table.Metadata.Id, table.Version));
            if (committed.Count < 2 || versions.SequenceEqual(before)) return tables;
            var probes = await Concurrent.SelectAsync(committed, table => _relations.ProbeAsync(table.Dataset, ct), ct);
            if (committed.Max(table => table.KnownSince) < probes.Min(probe => probe.StartedAt)) return tables;
            before = versions;
            committed.ForEach(table => _relations.Evict(table.Dataset));
        }

        throw StorageException.WriteConflict("The statement's tables change too often to be read at one moment. Run it again.");
    }
}
