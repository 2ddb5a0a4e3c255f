using System.Text.Json;
using System.Text.Json.Serialization;

namespace Pipeline.Governance;

/// <summary>The totals of one region: the only data that leaves it.</summary>
/// <param name="Release">The release.</param>
/// <param name="Region">The region the totals come from.</param>
/// <param name="From">The start of the period for which this result is cached.</param>
/// <param name="Until">The end of that period.</param>
/// <param name="Columns">The columns of the release's query.</param>
/// <param name="Others">Whether suppressed groups are combined into one row, provided that row is large enough.</param>
/// <param name="Rows">One row per group.</param>
internal sealed record ReleaseAnswer(
    string Release, string Region, DateTimeOffset From, DateTimeOffset Until, IReadOnlyList<ReleasedColumn> Columns, bool Others,
    IReadOnlyList<ReleasedRow> Rows);

/// <summary>A column of released totals.</summary>
/// <param name="Name">The column name.</param>
/// <param name="Type">The SQL type of a grouping column; <c>BIGINT</c> or <c>DOUBLE</c> for totals.</param>
/// <param name="Kind">The kind of column.</param>
/// <param name="Noise">The mean absolute noise in each of its numbers: two numbers for an average, one for other totals.</param>
/// <param name="Middle">For an average: the offset that was subtracted from each value.</param>
internal sealed record ReleasedColumn(string Name, string Type, ReleasedKind Kind, IReadOnlyList<double> Noise, double Middle);

/// <summary>The kind of a released column.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<ReleasedKind>))]
internal enum ReleasedKind
{
    /// <summary>It is grouped by.</summary>
    Group,

    /// <summary>A number of members, rows or values.</summary>
    Count,

    /// <summary>A sum.</summary>
    Sum,

    /// <summary>An average, as a sum (less <see cref="ReleasedColumn.Middle"/> for each value) and a number of values, so that those of several regions can be put together.</summary>
    Average,
}

/// <summary>The totals of a group.</summary>
/// <param name="Others">Whether the row combines all suppressed groups.</param>
/// <param name="Group">The grouping values; nulls in the row of suppressed groups.</param>
/// <param name="Totals">The numbers of all totals, in column order.</param>
internal sealed record ReleasedRow(bool Others, IReadOnlyList<JsonElement> Group, IReadOnlyList<double> Totals);
