using System.Globalization;
using System.Text.RegularExpressions;
using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>The versions that a table has brought along from another name. They lie beside the log's entries.</summary>
/// <param name="Id">Is part of the names of their files.</param>
/// <param name="Version">The last of them. The table's first entry under its new name has the whole state of that version.</param>
internal sealed record CopiedHistory(string Id, long Version);

/// <summary>
/// Where a table's versions are in the log of its name. A log outlives its table, so that no entry's number is used twice. Other engines
/// take those numbers for versions, while in Pipeline each table counts its own from 0.
/// </summary>
/// <param name="Offset">The number of an entry, less that of its version.</param>
/// <param name="History">Null unless the table has had another name.</param>
internal sealed partial record LogLayout(long Offset = 0, CopiedHistory? History = null)
{
    private const string OffsetSetting = "pipeline.versionOffset";
    private const string HistorySetting = "pipeline.history";

    /// <summary>The table's first entry.</summary>
    public long FirstEntry => Offset + (History?.Version ?? 0);

    public static LogLayout Of(DeltaMetadata? metadata)
    {
        var offset = long.TryParse(Setting(OffsetSetting), CultureInfo.InvariantCulture, out var stored) ? stored : 0;
        return HistoryValue().Match(Setting(HistorySetting)) is { Success: true, Groups: var parts }
            ? new(offset, new CopiedHistory(parts[1].Value, long.Parse(parts[2].Value, CultureInfo.InvariantCulture)))
            : new(offset);

        string Setting(string name) => metadata?.Configuration.GetValueOrDefault(name) ?? "";
    }

    /// <summary>That of a table which begins at an entry.</summary>
    public static LogLayout StartingAt(long entry, DeltaMetadata? metadata)
    {
        var history = Of(metadata).History;
        return new LogLayout(entry - (history?.Version ?? 0), history);
    }

    public string CommitOf(string dataset, long version) => version <= History?.Version
        ? DeltaPath.InHistory(DeltaPath.Commit(dataset, version), History.Id)
        : DeltaPath.Commit(dataset, version + Offset);

    /// <summary>The commits and checkpoints of the table, numbered by its own versions.</summary>
    public List<(DeltaLogFile File, ObjectInfo Info)> VersionsIn(LogFolder log)
    {
        var own = log.Entries.Where(one => one.File.Version >= FirstEntry)
            .Select(one => (File: one.File with { Version = one.File.Version - Offset }, one.Info));
        return [.. log.EntriesOf(History?.Id), .. own.Where(one => one.File.IsCheckpoint || one.File.Version != History?.Version)];
    }

    public DeltaMetadata RecordIn(DeltaMetadata metadata)
    {
        if (Of(metadata) == this) return metadata;
        var settings = metadata.Configuration.Where(setting => setting.Key is not (OffsetSetting or HistorySetting)).ToDictionary();
        if (Offset != 0) settings[OffsetSetting] = SqlText.Number(Offset);
        if (History is not null) settings[HistorySetting] = $"{History.Id}/{SqlText.Number(History.Version)}";
        return metadata with { Configuration = settings };
    }

    [GeneratedRegex(@"\A([0-9a-f]{12})/([0-9]{1,18})\z")]
    private static partial Regex HistoryValue();
}
