using System.Text.Json;
using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>A materialized view over a source is a table that has its definition as a property, and that only its stream writes.</summary>
internal static class StreamingViews
{
    public const string Setting = "pipeline.streamingView";

    private const int MaxStreamName = 64;
    private const int HashLength = 6;

    /// <summary>The definition of a table; null if it is no such view.</summary>
    public static ViewDefinition? Of(DeltaSnapshot? table)
    {
        if (table?.Metadata.Configuration.GetValueOrDefault(Setting) is not { } json) return null;
        return ForeignJson.TryParse<ViewDefinition>(json, StoredJson.Options) is { Stream.Kind: StreamPartKind.View, Tables: not null } view
            ? view : throw new DeltaException(table.Dataset, $"its property {Setting} is not valid", "Restore its log from a backup.");
    }

    public static string ToJson(ViewDefinition view) => JsonSerializer.Serialize(view, StoredJson.Options);

    /// <summary>The source, sink or view over a source that has a name; null if there is none.</summary>
    public static async Task<ViewDefinition?> FindPartAsync(DatasetCatalog datasets, string name, CancellationToken ct)
    {
        if (!ObjectName.IsSegment(name) || ConnectedName.Is(name)) return null;
        var relation = await datasets.Relations.FindAsync(name, ct);
        return relation is StreamingView or StoredDefinition { View.Stream: not null } ? relation.View : null;
    }

    /// <summary>The name of a view's or a sink's stream: its own, if a stream can have that.</summary>
    public static string StreamOf(string name)
    {
        var valid = string.Concat(name.Select(c => char.IsAsciiLetterOrDigit(c) || c == '_' ? c : '-')).TrimStart('-', '_');
        if (valid == name && name.Length <= MaxStreamName) return name;
        var hash = HexDigest.Of(name, HashLength);
        return $"{valid[..Math.Min(valid.Length, MaxStreamName - HashLength - 1)]}-{hash}".TrimStart('-');
    }

    /// <summary>Whether a change would make such a view differ from its query.</summary>
    public static bool Forbid(DeltaSnapshot table, TableChange change) =>
        table.Metadata.Configuration.ContainsKey(Setting) && change.StreamingView is null
        && !change.Transactions.Any(writer => writer.AppId.StartsWith($"{StreamOf(table.Dataset)}/0/", StringComparison.Ordinal));
}
