using System.Collections.Concurrent;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Governance;

/// <summary>Finds the versions that plain views read by time travel, without running those views.</summary>
internal sealed class PinnedVersions(RelationCatalog relations, DeltaLog log, CancellationToken ct)
{
    private readonly ConcurrentDictionary<ViewDefinition, List<(DatasetSnapshot Rows, Succession? Succession)>> _known = new();

    /// <summary>Those that a view's own query names.</summary>
    public async Task<List<(DatasetSnapshot Rows, Succession? Succession)>> OfAsync(ViewDefinition view) =>
        _known.GetValueOrDefault(view) ?? _known.GetOrAdd(view, await ReadAsync(view));

    private async Task<List<(DatasetSnapshot Rows, Succession? Succession)>> ReadAsync(ViewDefinition view)
    {
        var versions = new List<(DatasetSnapshot, Succession?)>();
        try
        {
            foreach (var variant in (await TableVariants.ResolveAsync(view.Query, ct)).Variants)
            {
                var written = view.Tables.FirstOrDefault(table => SqlNames.Same(table.Key, variant.Table)).Value;
                if (variant is { Version: null, AsOf: null } || written is null || ConnectedName.Is(written)) continue;
                var name = await relations.Names.ResolveAsync(written, ct) ?? written;
                if ((await relations.FindAsync(name, ct)).Table is not { } latest) continue;
                var past = await log.ReadAsync(latest, new DatasetVersion(name, variant.Version, variant.AsOf), ct);
                versions.Add((VersionReader.RowsOf(past, latest), await VersionReader.FindSuccessionAsync(log, latest, past, ct)));
            }
        }
        catch (Exception e) when (e is SqlException or DeltaException or DamagedObjectException or AmbiguousNameException)
        {
            // Such a view fails for everybody, whatever their rights.
        }

        return versions;
    }
}
