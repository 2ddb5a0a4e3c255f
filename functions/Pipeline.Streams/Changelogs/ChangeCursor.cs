using System.Globalization;
using Pipeline.Storage;

namespace Pipeline.Streams;

/// <summary>A subscriber's position: within the changes between two versions, or at a version if both are the same.</summary>
/// <param name="Table">Identifies the table and its columns.</param>
/// <param name="From">The earlier version; <see cref="Empty"/> within a snapshot.</param>
/// <param name="To">The later version.</param>
/// <param name="Split">The <see cref="ChangeSplit"/> that comes next.</param>
/// <param name="Row">How many of its rows were read.</param>
internal sealed record ChangeCursor(long Table, long From, long To, long Split = 0, long Row = 0)
{
    public const long Empty = -1;

    public bool IsAtVersion => From == To;

    public static ChangeCursor StartOf(DeltaSnapshot table) =>
        new(RecordFingerprint.Of(table.Metadata.Id + table.Metadata.SchemaString).Hash, Empty, table.Version);

    /// <exception cref="SpecException">It is no cursor.</exception>
    public static ChangeCursor Parse(string text)
    {
        var numbers = text.Split('.').Select(part => long.TryParse(part, CultureInfo.InvariantCulture, out var n) ? n : default(long?));
        return numbers.ToList() is [{ } table, >= Empty and long from, >= 0 and long to, >= 0 and long split, >= 0 and long row]
            && (from == Empty || to - from is >= 0 and <= Changelog.MaxCommits) && row <= int.MaxValue
            ? new ChangeCursor(table, from, to, split, row)
            : throw new SpecException("", "The cursor is not valid. Pass that of the last page, or none.", ProblemTypes.InvalidRequest);
    }

    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Table}.{From}.{To}.{Split}.{Row}");
}
