using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.RegularExpressions;

namespace Pipeline.Storage;

/// <summary>How a delivery stood when a table was closed. The names are stored.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<ClosedFileState>))]
internal enum ClosedFileState
{
    Loaded,

    /// <summary>The file was loaded with a defect.</summary>
    Flagged,

    /// <summary>The file was rejected or waited, so nobody knows which period its rows belong to.</summary>
    NotLoaded,
}

/// <summary>One version of a delivered file in a <see cref="ClosedList"/>.</summary>
/// <param name="Name">The path under which the file was delivered.</param>
/// <param name="At">When the file was loaded, or was found not to be.</param>
/// <param name="Rows">The rows that the file had.</param>
/// <param name="Hash">The file's <see cref="ContentHash"/>; null if it is unknown.</param>
/// <param name="State">How the file stood.</param>
internal sealed record ClosedFile(string Name, DateTimeOffset At, long Rows = 0, string? Hash = null, ClosedFileState State = default)
{
    /// <summary>The entry of a loaded file.</summary>
    public static ClosedFile Of(FileRecord file, bool isFlagged) =>
        new(file.ShownName(), file.At, file.Rows, file.Hash, isFlagged ? ClosedFileState.Flagged : ClosedFileState.Loaded);
}

/// <summary>The deliveries of one source that a closed table was computed from.</summary>
/// <remarks>
/// A list is stored in the closed table's log, as the ids of application transactions, so the list outlives the source and its versions.
/// The list stays when the table is reopened, for the next closing.
/// </remarks>
/// <param name="Read">The source's version and period. A version below 0 stands for a read that was not recorded.</param>
/// <param name="Root">The read of the closed table that has led to the source, perhaps through other tables.</param>
/// <param name="Files">The deliveries; null if they could no longer be found.</param>
internal sealed record ClosedList(SourceRead Read, string Root, IReadOnlyList<ClosedFile>? Files = null)
{
    private const string Prefix = DeltaTransaction.ClosedListPrefix;
    private const string Erased = "[erased]";

    // Other engines limit the length of a string in the log.
    private const int FilesPerAction = 1_000;

    // A shorter number in a name is rather a shop or a part of a date than a person.
    private const int MinErasedDigits = 5;

    private static readonly JsonSerializerOptions s_json = new(JsonSerializerDefaults.Web)
    {
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
        RespectNullableAnnotations = true,
    };

    /// <summary>Whether an application transaction holds a part of a list.</summary>
    public static bool IsRecord(string appId) => appId.StartsWith(Prefix, StringComparison.Ordinal);

    /// <summary>The lists of a table.</summary>
    /// <exception cref="DeltaException">Another program has corrupted a list.</exception>
    public static List<ClosedList> Of(DeltaSnapshot table) =>
    [
        .. Stored(table).Select(stored => Parse(table, stored.AppId)).GroupBy(part => (part.Root, KeyOf(part.Read)))
            .Select(parts => parts.First() is { Files: null } unknown ? unknown
                : parts.First() with { Files = [.. parts.SelectMany(part => part.Files ?? [])] }),
    ];

    /// <summary>When a table was last closed; null if it never was, or was made from no delivery.</summary>
    public static DateTimeOffset? TimeOf(DeltaSnapshot table) =>
        Stored(table).Max(stored => (long?)stored.Version) is { } time ? DateTimeOffset.FromUnixTimeMilliseconds(time) : null;

    /// <summary>Identifies a read.</summary>
    public static string KeyOf(SourceRead read) =>
        RewriteMarks.IdOf(JsonSerializer.Serialize((string?[])[read.Dataset, read.TableId, $"{read.Version}", read.Period?.Predicate]));

    /// <summary>The actions after which a table has exactly these lists.</summary>
    public static List<DeltaTransaction> Replace(DeltaSnapshot table, IEnumerable<ClosedList> lists, DateTimeOffset closedAt)
    {
        var ids = lists.SelectMany(Split).Select(part => Prefix + JsonSerializer.Serialize(part, s_json)).ToHashSet();
        return
        [
            .. Stored(table).Where(stored => !ids.Contains(stored.AppId)).Select(stored => stored with { Version = -1 }),
            .. ids.Select(id => new DeltaTransaction { AppId = id, Version = closedAt.ToUnixTimeMilliseconds() }),
        ];
    }

    /// <summary>The actions that mask the values of a data subject in the names of files; none if no name has such a value.</summary>
    public static List<DeltaTransaction> Erase(DeltaSnapshot table, IEnumerable<string> values)
    {
        var words = values.Where(value => value.Length >= MinErasedDigits || value.Any(char.IsLetter)).Select(Regex.Escape).ToList();
        if (words.Count == 0 || TimeOf(table) is not { } closedAt) return [];
        var word = new Regex($@"(?<![\p{{L}}\d\[])(?:{string.Join('|', words)})(?![\p{{L}}\d])", RegexOptions.IgnoreCase);
        var lists = Of(table);
        return !lists.Exists(list => list.Files?.Any(file => Mask(file) != file) == true) ? []
            : Replace(table, lists.Select(list => list with { Files = list.Files?.Select(Mask).ToList() }), closedAt);

        ClosedFile Mask(ClosedFile file) =>
            Uri.UnescapeDataString(file.Name) is var name && word.IsMatch(name) ? file with { Name = word.Replace(name, Erased) } : file;
    }

    /// <summary>Whether an erasure has masked a name, which earlier versions of the table's log may still have.</summary>
    public static bool HasErasedNames(DeltaSnapshot table) =>
        Stored(table).Any(stored => stored.AppId.Contains(Erased, StringComparison.Ordinal));

    private static IEnumerable<ClosedList> Split(ClosedList list) =>
        list.Files is { Count: > 0 } files ? files.Chunk(FilesPerAction).Select(some => list with { Files = some }) : [list];

    private static IEnumerable<DeltaTransaction> Stored(DeltaSnapshot table) =>
        table.Transactions.Values.Where(stored => IsRecord(stored.AppId));

    private static ClosedList Parse(DeltaSnapshot table, string appId) =>
        ForeignJson.TryParse<ClosedList>(appId.AsSpan(Prefix.Length), s_json) is { Read.Dataset: not null, Root: not null } list ? list
            : throw new DeltaException(table.Dataset, "its list of deliveries is corrupt", "Restore its log from a backup.");
}
