using Pipeline.Storage;

namespace Pipeline.Governance;

/// <summary>Some versions of a table, and so of its ancestors. Only the sources of those versions decide who may read their rows.</summary>
internal abstract class VersionScope
{
    public static VersionScope All { get; } = new AllVersions();

    public static VersionScope Latest { get; } = new LatestVersion();

    /// <summary>The versions of its ancestors that a table or an export was made from.</summary>
    public static VersionScope ListedIn(IEnumerable<DataSource> sources) =>
        new ListedVersions(sources.Where(source => source.EndedAt is null).ToLookup(source => source.Name, source => source.Revision ?? 0));

    /// <summary>A node with only the sources of these versions. A plain view has no versions, so it passes the scope on.</summary>
    public AccessNode Narrow(AccessNode node) => node with
    {
        Sources = [.. node.IsPlainView ? node.Sources.Select(Within) : SourcesOf(node)],
    };

    /// <summary>An edge to these versions.</summary>
    public SourceRef Within(SourceRef edge) => edge with { Versions = this };

    protected abstract IEnumerable<SourceRef> SourcesOf(AccessNode table);

    private sealed class AllVersions : VersionScope
    {
        protected override IEnumerable<SourceRef> SourcesOf(AccessNode table) => table.Sources.Select(Within);
    }

    private sealed class LatestVersion : VersionScope
    {
        protected override IEnumerable<SourceRef> SourcesOf(AccessNode table) => table.Sources.Where(edge => edge.EndedAt is null);
    }

    private sealed class ListedVersions(ILookup<string, long> revisions) : VersionScope
    {
        protected override IEnumerable<SourceRef> SourcesOf(AccessNode table)
        {
            var revision = revisions[table.Subject].DefaultIfEmpty().Min();
            return table.Sources.Where(WasRead).Select(edge => edge.IsVersioned ? Within(edge) : edge);

            bool WasRead(SourceRef edge) => edge.EndedAt is { } end
                ? end > revision && (edge.Move is not null || revisions.Contains(edge.Subject))
                : !edge.IsVersioned || revisions.Contains(edge.Subject);
        }
    }
}
