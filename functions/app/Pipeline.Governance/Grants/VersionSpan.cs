using Pipeline.Storage;

namespace Pipeline.Governance;

/// <summary>A time during which a table had one version. A grant from that time covers the copies from it.</summary>
/// <param name="TableId">The table.</param>
/// <param name="From">When the version was committed.</param>
/// <param name="To">A time at which it was still the latest.</param>
internal sealed record VersionSpan(string TableId, DateTimeOffset From, DateTimeOffset To)
{
    /// <summary>The span of the version that was the latest at a time; null if the log no longer has it.</summary>
    public static async Task<VersionSpan?> FindAsync(DeltaLog log, DeltaSnapshot latest, DateTimeOffset at, CancellationToken ct)
    {
        var version = await log.VersionAtAsync(latest, at, ct);
        if (version != latest.Version && version < await log.FirstVersionAsync(latest, ct)) return null;
        var then = version == latest.Version ? latest : await log.ReadAsync(latest, new DatasetVersion(latest.Dataset, version), ct);
        return new VersionSpan(TableLineage.IdOf(then.Metadata), then.CommittedAt, at);
    }

    /// <summary>The spans that include some times, as far as the log has them.</summary>
    public static async Task<List<VersionSpan>> ListAsync(
        DeltaLog log, DeltaSnapshot latest, IEnumerable<DateTimeOffset> times, CancellationToken ct)
    {
        var spans = new List<VersionSpan>();
        foreach (var at in times.OrderDescending())
        {
            if (spans is [.., var later] && later.From <= at) continue;
            if (await FindAsync(log, latest, at, ct) is not { } span) break;
            spans.Add(span);
        }

        return spans;
    }

    /// <summary>Whether a copy that is older than a grant was made from the version that the grant began with.</summary>
    public bool Covers(DataSource copy, DateTimeOffset grantedAt) =>
        (copy.Id ?? TableId) == TableId && From <= copy.ReadAt && grantedAt <= To;
}
