using Pipeline.Storage;
using Pipeline.Streams;

namespace Pipeline.Embedded.Cli.Sending;

/// <summary>All who read a hub. They decide the format of its events, their columns and their partition keys.</summary>
internal sealed class HubReaders(IEnumerable<HubSourceView> sources)
{
    /// <summary>The way around the checks.</summary>
    public const string RawAdvice = "To send the file's lines as they are, use --raw.";

    private const string KeyOption = "--partition-key";

    private static readonly StringComparer s_names = StringComparer.OrdinalIgnoreCase;

    private readonly HubReader[] _readers = [.. sources.Select(source => new HubReader(source))];

    // Without readers, an event must still be a JSON object.
    private readonly JsonEventDecoder _anyObject = new([], -1, []);
    private readonly EventBatch _noColumns = new([]);

    /// <summary>The format of the first; null if nobody is known to read the hub.</summary>
    public StreamFormat? Format => _readers.FirstOrDefault()?.Spec.Format;

    /// <summary>The fields that they read; for CSV without a header, in their order.</summary>
    public List<string> Fields => Format is { IsCsv: true, Header: false }
        ? [.. _readers[0].Fields] : [.. _readers.SelectMany(reader => reader.Fields).Distinct(s_names)];

    /// <summary>Whether they read a TIMESTAMP.</summary>
    public bool HaveTimestamps => _readers.Any(reader => reader.Spec.Columns.Any(column => column.Type == "TIMESTAMP"));

    /// <summary>Whether all their columns are at the top level of an event, as those of a table's row are.</summary>
    public bool AreFlat => _readers.All(reader => !reader.Spec.Format.IsDebezium && reader.Spec.Columns.All(one => one.Path.Count == 1));

    /// <summary>Their columns, as the reader of files takes those of a table.</summary>
    /// <param name="timestamps">The type in place of TIMESTAMP; null lets the file decide it.</param>
    public KnownColumns Columns(string? timestamps) => new(
        from column in _readers.SelectMany(reader => reader.Spec.Columns)
        let type = column.Type == "TIMESTAMP" ? timestamps : column.Type
        select KeyValuePair.Create(column.Path[0], type is null || column.Path.Count > 1 ? null : new KnownType(type, TypeSource.Hub)));

    /// <summary>Checks that one event can suit them all.</summary>
    /// <exception cref="CliException">They have several formats, or several orders of columns.</exception>
    public void EnsureOneFormat()
    {
        if (Array.Find(_readers, reader => !s_names.Equals(Layout(reader), Layout(_readers[0]))) is not { } other) return;
        throw new CliException(CliFault.InvalidInput(
            $"The {_readers[0].Owner} reads {Layout(_readers[0])}, but the {other.Owner} reads {Layout(other)}. No event was sent.",
            $"Give them one format, or a hub each. {RawAdvice}"));

        static string Layout(HubReader reader) => reader.Spec.Format switch
        {
            { IsCsv: false } => "JSON",
            { Header: true, Delimiter: var delimiter } => $"CSV with a header and '{delimiter}'",
            var format => $"CSV as '{string.Join(format.Delimiter!.Value, reader.Fields)}'",
        };
    }

    /// <summary>Why an event would be a dead letter; null if all can read it.</summary>
    /// <param name="body">The event.</param>
    /// <param name="isJson">Whether it is meant to be JSON.</param>
    public string? Check(ReadOnlySpan<byte> body, bool isJson)
    {
        if (body.Length > EventIntake.MaxEventBytes)
            return $"it is {ByteSize.Format(body.Length)}, and the limit of an event is {ByteSize.Format(EventIntake.MaxEventBytes)}";
        foreach (var reader in _readers)
        {
            if (reader.Check(body) is { } fault) return $"the {reader.Owner} cannot read it, as {fault}";
        }

        return _readers.Length == 0 && isJson ? _anyObject.Decode(body, _noColumns) : null;
    }

    /// <summary>Checks that a file's columns are meant for one of them: a column with another name would be null without a word.</summary>
    /// <param name="file">What messages call the file.</param>
    /// <param name="names">Its columns. Those that had a value in an event which was checked count too.</param>
    /// <param name="isStrict">Whether any unknown column may be a missing one. Otherwise only one with a similar name may.</param>
    /// <returns>A note on the columns that it lacks; null for none.</returns>
    /// <exception cref="CliException">For each of them, it lacks a column and has another.</exception>
    public string? Match(string file, IReadOnlyCollection<string> names, bool isStrict)
    {
        var unknown = names.Except(Fields.Append(ChangingSources.DeletedField), s_names).ToList();
        var gaps = _readers.Where(reader => !reader.Spec.Format.IsDebezium)
            .Select(reader => (Reader: reader, Missing: reader.UnseenFields.Except(names, s_names).ToList()))
            .OrderBy(gap => gap.Missing.Count).ToList();
        if (gaps is not [(var nearest, [var first, ..] missing), ..]) return null;
        var lack = $"{file} lacks {ReadReport.Names(missing)} of the {nearest.Owner}";
        if (unknown.Count == 0 || !gaps.TrueForAll(gap => IsRenamed(gap.Reader, gap.Missing))) return $"{lack}, so those values are null.";
        var other = NearestName.Find(first, unknown) ?? unknown[0];
        var rename = isStrict ? $"--aliases '{other} AS {first}'" : "--query";
        throw new CliException(CliFault.InvalidInput($"{lack}, and has {ReadReport.Names(unknown)}. No event was sent.",
            $"Correct the names in the file, or rename them with {rename}. {RawAdvice}"));

        bool IsRenamed(HubReader reader, List<string> lacking) => isStrict || !reader.Fields.Except(lacking, s_names).Any()
            || lacking.Exists(name => NearestName.Find(name, unknown) is not null);
    }

    /// <summary>The key that keeps each declared partition key in one partition, and the changes of each row in their order.</summary>
    /// <param name="field">The field that the user names; null for none.</param>
    /// <returns>Null if any partition will do.</returns>
    /// <exception cref="CliException">There is no such key.</exception>
    public IPostedKey? ChooseKey(string? field)
    {
        var primary = KeysOf(spec => spec.PartitionKey.Count == 0 ? spec.Rules.PrimaryKey : []);
        var declared = KeysOf(spec => spec.PartitionKey).Concat(primary.Where(key => key.IsChosenBySender)).ToList();
        try
        {
            var key = DeclaredKey.Choose(declared, field ?? "", KeyOption);
            primary.RemoveAll(one => one.IsChosenBySender);
            // A key without columns puts all events into one partition, which keeps the order of any number of primary keys.
            if (key is null && primary.DistinctBy(one => one.Fields, s_names).Count() > 1) return new DeclaredKey("", [], false);
            if (key is null) return primary.FirstOrDefault();
            // A field that the user names may well be the same in all changes of a row.
            if (key is not DeclaredKey own) return key;
            var fields = FieldsOf(own);
            if (primary.Find(one => fields.Except(FieldsOf(one), s_names).Any()) is not { } split) return key;
            throw new CliException(CliFault.InvalidInput(
                $"The {split.Owner} has the primary key ({split.Fields}). Partitioned by ({string.Join(", ", fields)}), "
                + "the changes of a row could lose their order. No event was sent.",
                $"Give it the partition key of the {own.Owner}."));
        }
        catch (SpecException e)
        {
            throw new CliException(CliFault.InvalidInput(e.Faults[0].Detail), e);
        }

        static List<string> FieldsOf(DeclaredKey key) => [.. key.Paths.Select(path => string.Join('.', path))];
    }

    private List<DeclaredKey> KeysOf(Func<StreamSpec, IReadOnlyList<string>> columns) =>
        [.. _readers.Select(reader => DeclaredKey.Of(reader.Owner, reader.Spec, columns(reader.Spec))).OfType<DeclaredKey>()];
}
