using System.Text.Json;
using System.Text.Json.Serialization;

namespace Pipeline.Governance;

/// <summary>The totals of one region: all that leaves it.</summary>
/// <param name="Release">The release.</param>
/// <param name="Region">Where the totals are from.</param>
/// <param name="From">When the time began for which this answer stays the same.</param>
/// <param name="Until">When it ends.</param>
/// <param name="Columns">The columns of the release's query.</param>
/// <param name="Others">Whether groups that are too small are added up in a row, if that is large enough.</param>
/// <param name="Rows">A row a group.</param>
public sealed record ReleaseAnswer(string Release, string Region, DateTimeOffset From, DateTimeOffset Until, IReadOnlyList<ReleasedColumn> Columns, bool Others, IReadOnlyList<ReleasedRow> Rows);

/// <summary>A column of released totals.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Type">The SQL type of what is grouped by; <c>BIGINT</c> or <c>DOUBLE</c> for totals.</param>
/// <param name="Kind">What it is.</param>
/// <param name="Noise">How far the noise in each number of it is from zero on average: two numbers for an average, one for other totals.</param>
/// <param name="Middle">For an average: what was taken from each value.</param>
public sealed record ReleasedColumn(string Name, string Type, ReleasedKind Kind, IReadOnlyList<double> Noise, double Middle);

/// <summary>What a released column is.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<ReleasedKind>))]
public enum ReleasedKind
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
/// <param name="Others">Whether the row stands for all groups that are not shown.</param>
/// <param name="Group">The values that are grouped by; nulls for the others.</param>
/// <param name="Totals">The numbers of all totals, one after another.</param>
public sealed record ReleasedRow(bool Others, IReadOnlyList<JsonElement> Group, IReadOnlyList<double> Totals);
