using System.Globalization;
using Pipeline.Storage;

namespace Pipeline.Streams;

/// <summary>A subscriber's place: within the changes between two positions, or at a position if both are the same.</summary>
/// <param name="Table">Identifies the table, its columns and the subscriber's filter.</param>
/// <param name="From">The earlier position.</param>
/// <param name="To">The later position.</param>
/// <param name="Split">The <see cref="ChangeSplit"/> that comes next.</param>
/// <param name="Row">How many of its rows were read.</param>
internal sealed record ChangeCursor(long Table, ViewPosition From, ViewPosition To, long Split = 0, long Row = 0)
{
    private const int MaxWriters = 1_024;

    public bool IsAtPosition => From.IsAt(To);

    /// <summary>The cursor of a subscriber that has no rows yet.</summary>
    public static ChangeCursor StartOf(DeltaSnapshot table, ChangeFilter filter) =>
        new(RecordFingerprint.Of(table.Metadata.Id + table.Metadata.SchemaString + filter).Hash, ViewPosition.Start, ViewPosition.Start);

    /// <summary>
    /// Reads TABLE.FROM.TO.SPLIT.ROW. The writers of the later position follow, and then those of the earlier if they differ.
    /// </summary>
    /// <exception cref="SpecException">The text is no cursor.</exception>
    public static ChangeCursor Parse(string text)
    {
        var parts = text.Split('.');
        if (parts.Length <= 7 && parts.Take(5).Select(Number).ToList() is
            [{ } table, >= ViewPosition.NoRows and long from, >= ViewPosition.NoRows and long to, >= 0 and long split, >= 0 and long row]
            && to >= from && (from == ViewPosition.NoRows || to - from <= ViewTables.MaxCommits) && row <= int.MaxValue
            && PositionOf(to, parts.ElementAtOrDefault(5)) is { } later && PositionOf(from, parts.Skip(5).LastOrDefault()) is { } earlier)
            return new ChangeCursor(table, earlier, later, split, row);
        throw new SpecException("", "The cursor is not valid. Pass that of the last page, or none.", ProblemTypes.InvalidRequest);
    }

    public ChangeCursor At(ViewPosition position) => new(Table, position, position);

    public override string ToString()
    {
        var (earlier, later) = (WritersOf(From), WritersOf(To));
        var text = string.Create(CultureInfo.InvariantCulture, $"{Table}.{From.Version}.{To.Version}.{Split}.{Row}.{later}");
        return earlier == later ? text.TrimEnd('.') : $"{text}.{earlier}";
    }

    private static long? Number(string text) => long.TryParse(text, CultureInfo.InvariantCulture, out var number) ? number : null;

    // GENERATION_STAGE-PARTITION-INTABLE-AHEAD_…
    private static string WritersOf(ViewPosition position) => position.Writers.Count == 0 ? "" : string.Join('_', position.Writers
        .Select(one =>
            string.Create(CultureInfo.InvariantCulture, $"{(int)one.Stage}-{one.Partition}-{one.InTable}-{one.Commit - one.InTable}"))
        .Prepend(position.Generation.ToString(CultureInfo.InvariantCulture)));

    private static ViewPosition? PositionOf(long version, string? text)
    {
        if (string.IsNullOrEmpty(text)) return ViewPosition.At(version);
        var parts = text.Split('_');
        var writers = parts.Skip(1).Select(WriterOf).OfType<WriterPosition>().DistinctBy(one => (one.Stage, one.Partition)).ToList();
        return Number(parts[0]) is > 0 and <= int.MaxValue and long generation && writers.Count == parts.Length - 1
            && writers.Count is > 0 and <= MaxWriters && version != ViewPosition.NoRows
            ? new ViewPosition(version, (int)generation, writers) : null;
    }

    private static WriterPosition? WriterOf(string text) => text.Split('-').Select(Number).ToList() is
        [>= 0 and <= 1 and long stage, <= int.MaxValue and long partition, <= long.MaxValue / 2 and long inTable,
            <= int.MaxValue and long ahead]
        ? new WriterPosition((StreamStage)stage, (int)partition, inTable, inTable + ahead) : null;
}
