using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.RegularExpressions;

namespace Pipeline.Storage;

/// <summary>The format of <see cref="FileRecords"/> in a table's log.</summary>
internal static partial class StoredRecords
{
    private const string Prefix = DeltaTransaction.DeliveryPrefix;

    // Version 1.5 cannot parse what follows its prefix here, and so never takes a past record for a current one.
    private const string PastPrefix = Prefix + "past:";

    private static readonly ConditionalWeakTable<DeltaTransaction, object?> s_parsed = [];
    private static readonly JsonSerializerOptions s_json = new(JsonSerializerDefaults.Web)
    {
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault,
    };

    public static bool IsRecord(string appId) => appId.StartsWith(Prefix, StringComparison.Ordinal);

    /// <summary>Each <see cref="FileRecord"/> and <see cref="PastRecord"/> of a table.</summary>
    public static IEnumerable<object> Read(DeltaSnapshot? table) => Stored(table).Select(Parse).OfType<object>();

    /// <summary>The actions after which a table has exactly these records.</summary>
    public static List<DeltaTransaction> Replace(DeltaSnapshot? table, IEnumerable<FileRecord> current, IEnumerable<PastRecord> past)
    {
        HashSet<object> added = [.. current, .. past];
        var removed = Stored(table).Where(stored => Parse(stored) is not { } known || !added.Remove(known))
            .Select(one => one.AppId).ToList();
        var ids = added.Select(record => (record is PastRecord ? PastPrefix : Prefix) + JsonSerializer.Serialize(record, s_json)).ToList();
        return
        [
            .. removed.Except(ids).Select(id => new DeltaTransaction { AppId = id, Version = -1 }),
            .. ids.Except(removed).Select(id => new DeltaTransaction { AppId = id, Version = 1 }),
        ];
    }

    private static IEnumerable<DeltaTransaction> Stored(DeltaSnapshot? table) =>
        table?.Transactions.Values.Where(transaction => IsRecord(transaction.AppId)) ?? [];

    // Null if another program has damaged the record.
    private static object? Parse(DeltaTransaction stored) => s_parsed.GetValue(stored, _ =>
    {
        if (stored.AppId.StartsWith(PastPrefix, StringComparison.Ordinal))
            return Parse<PastRecord>(stored, PastPrefix) is { File.Name: not null } past ? past : null;
        return Parse<FileRecord>(stored, Prefix) is { Name: not null } file ? WithReleasedMove(file) : null;
    });

    private static T? Parse<T>(DeltaTransaction stored, string prefix) where T : class =>
        ForeignJson.TryParse<T>(stored.AppId.AsSpan(prefix.Length), s_json);

    // Version 1.5 recorded a move as a note.
    private static FileRecord WithReleasedMove(FileRecord file) => ReleasedMove().Match(file.Notes ?? "") is { Success: true } note
        ? file with { Notes = null, FormerNames = [DatasetFolders.DataName(note.Groups["name"].Value)] }
        : file;

    [GeneratedRegex(@"^Moved from '(?<name>.+)'\.$")]
    private static partial Regex ReleasedMove();
}
