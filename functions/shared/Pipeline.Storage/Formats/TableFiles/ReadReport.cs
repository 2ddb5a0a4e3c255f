using System.Globalization;

namespace Pipeline.Storage;

/// <summary>A way in which a stored value differs from its cell, or a guess about what the cell means.</summary>
internal enum CellChange
{
    TrimmedSpaces,
    RemovedApostrophe,
    KeptApostrophe,
    NullMarker,
    DroppedPrefix,
    TypedString,
    ConvertedToUtc,
    TruncatedNanoseconds,
    ExcelSerialDate,
    DecodedBase64,
    DecodedJson,
}

/// <summary>Collects all that was guessed, skipped or changed while a file was read.</summary>
internal sealed class ReadReport
{
    private const int MaxNamedColumns = 50;

    private readonly List<(string Text, string WithValues, bool IsOfLayout)> _notes = [];
    private readonly List<ReadChoice> _layout = [];
    private readonly SortedDictionary<CellChange, OrderedDictionary<string, long>> _changes = [];
    private readonly SortedDictionary<ReadDefectKind, long> _defects = [];

    /// <summary>The faults that make the file's totals wrong.</summary>
    public IReadOnlyList<ReadDefect> Defects => [.. _defects.Select(defect => new ReadDefect(defect.Key, defect.Value))];

    /// <summary>The changed cells of each column.</summary>
    public IReadOnlyList<ChangedCells> ChangedCells =>
        [.. _changes.SelectMany(change => change.Value, (change, column) => new ChangedCells(change.Key, column.Key, column.Value))];

    /// <summary>The rows of each file of an archive that has several, in its order.</summary>
    public List<long> MemberRows { get; } = [];

    /// <summary>How the file was read.</summary>
    public IReadOnlyList<ReadChoice> Layout => _layout;

    /// <summary>What was skipped or may be unintended, without any value, and without what the <see cref="Layout"/> has.</summary>
    public IReadOnlyList<string> Notes => [.. _notes.Where(note => !note.IsOfLayout).Select(note => note.Text)];

    /// <summary>The report for whoever has the file; it may quote values. Null if there is nothing to report.</summary>
    public string? Hint => _notes.Count + _changes.Count + _defects.Count == 0 ? null
        : string.Join(' ', _notes.Select(note => note.WithValues).Concat(Findings()));

    /// <summary>The report without any value, so that it can be stored with a job.</summary>
    public IReadOnlyList<string> Warnings => [.. _notes.Select(note => note.Text), .. Findings()];

    /// <summary>A number with its noun, such as "1 row" or "1,200 rows".</summary>
    public static string Plural(long count, string noun) =>
        string.Create(CultureInfo.InvariantCulture, $"{count:N0} {noun}{(count == 1 ? "" : "s")}");

    /// <summary>A list of columns in quotes.</summary>
    public static string Names(IReadOnlyCollection<string> columns)
    {
        var named = string.Join(", ", columns.Take(MaxNamedColumns).Select(column => $"'{column}'"));
        return columns.Count > MaxNamedColumns ? $"{named} and {Plural(columns.Count - MaxNamedColumns, "more column")}" : named;
    }

    /// <summary>Adds a note, unless the report has it.</summary>
    /// <param name="text">The note. It must not quote a value.</param>
    /// <param name="withValues">The note with an example; null if there is none.</param>
    public void Add(string text, string? withValues = null) => AddNote(text, withValues ?? text, isOfLayout: false);

    /// <summary>Adds a choice, unless the report has it, also as a guess.</summary>
    /// <param name="choice">The choice.</param>
    /// <param name="note">For a guess, its reason and its remedy.</param>
    public void Add(ReadChoice choice, string? note = null)
    {
        if (!_layout.Contains(choice) && !_layout.Contains(choice with { Basis = LayoutBasis.Guess })) _layout.Add(choice);
        if (note is not null) AddNote(note, note, isOfLayout: true);
    }

    /// <summary>Adds a defect, in place of an earlier one of its kind: a reader may pass over a file twice.</summary>
    public void Add(ReadDefect defect) => _defects[defect.Kind] = defect.LostValues;

    /// <summary>Adds the report of a file that was unpacked.</summary>
    /// <param name="other">The unpacked file's report.</param>
    /// <param name="member">Its name if the archive has several files; otherwise null.</param>
    public void Add(ReadReport other, string? member = null)
    {
        foreach (var (text, withValues, isOfLayout) in other._notes)
        {
            if (member is null) AddNote(text, withValues, isOfLayout);
            else AddNote($"{member}: {text}", $"{member}: {text}", isOfLayout);
        }

        foreach (var choice in other._layout) Add(choice);
        foreach (var (kind, lost) in other._defects) _defects[kind] = _defects.GetValueOrDefault(kind) + lost;
        foreach (var (change, column, count) in other.ChangedCells) Count(change, column, count);
        if (member is not null && other._defects.Count > 0) Add($"{member} is incomplete.");
    }

    /// <summary>Counts changed cells.</summary>
    public void Count(CellChange change, string column, long count = 1)
    {
        if (!_changes.TryGetValue(change, out var columns)) _changes[change] = columns = [];
        columns[column] = columns.GetValueOrDefault(column) + count;
    }

    /// <summary>One note for each kind of change.</summary>
    public static IEnumerable<string> Describe(IEnumerable<ChangedCells> changes) => changes.GroupBy(cells => cells.Kind).Select(same =>
    {
        var columns = same.Select(cells => cells.Column).ToList();
        return Describe(same.Key, $"{Plural(same.Sum(cells => cells.Count), "value")} in {Names(columns)}", columns[0]);
    });

    private void AddNote(string text, string withValues, bool isOfLayout)
    {
        if (!_notes.Exists(note => note.Text == text)) _notes.Add((text, withValues, isOfLayout));
    }

    private IEnumerable<string> Findings() => Defects.Select(defect => defect.Describe()).Concat(Describe(ChangedCells));

    private static string Describe(CellChange change, string values, string column)
    {
        var keepStrings = $"To keep them as written, use --types {column}=VARCHAR.";
        return change switch
        {
            CellChange.TrimmedSpaces => $"Trimmed spaces around {values}. To keep them, use --keep spaces.",
            CellChange.RemovedApostrophe =>
                $"Removed the apostrophe that hides a formula from Excel from {values}. To keep it, use --keep apostrophes.",
            CellChange.KeptApostrophe => $"Kept the leading apostrophe of {values}, where it seems to open a quotation.",
            CellChange.NullMarker => $"Read {values} as null: markers such as NA, NaN or a dash. {keepStrings}",
            CellChange.DroppedPrefix => $"Dropped the plus sign or leading zeros of {values}. {keepStrings}",
            CellChange.TypedString => $"Converted {values} from strings to numbers or booleans. {keepStrings}",
            CellChange.ConvertedToUtc => $"Converted {values} to UTC; their offsets are not stored. {keepStrings}",
            CellChange.TruncatedNanoseconds => $"Truncated {values} to microseconds. {keepStrings}",
            CellChange.ExcelSerialDate => $"Read {values} as Excel serial dates.",
            CellChange.DecodedBase64 => $"Decoded {values} from base64.",
            _ => $"Parsed {values} as JSON, though they were written as strings.",
        };
    }
}
