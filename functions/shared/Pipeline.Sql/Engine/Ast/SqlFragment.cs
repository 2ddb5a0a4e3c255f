using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;

namespace Pipeline.Sql;

/// <summary>
/// A part of a user's statement. In generated SQL, a comment before it records its offset, so that errors point to the original.
/// </summary>
/// <param name="Text">The part.</param>
/// <param name="Start">Its offset in the statement, in characters.</param>
internal sealed partial record SqlFragment(string Text, int Start)
{
    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"/*@{Start}+{Text.Length}*/{Text}");

    /// <summary>The place in a statement that a place in the SQL generated from it stands for; null if it is not the user's text.</summary>
    public static SqlPosition? Locate(string statement, string generated, SqlPosition position)
    {
        var offset = OffsetOf(generated, position);
        if (Marker().Matches(generated).LastOrDefault(match => match.Index + match.Length <= offset) is not { } marker) return null;
        var within = offset - marker.Index - marker.Length;
        var original = Number(marker.Groups[1]) + within;
        return within <= Number(marker.Groups[2]) && original <= statement.Length ? PositionAt(statement, original) : null;
    }

    /// <summary>The place in its statement of a place in its text.</summary>
    public SqlPosition LocateIn(string statement, SqlPosition position) =>
        PositionAt(statement, Start + Math.Min(OffsetOf(Text, position), Text.Length));

    public static SqlPosition PositionAt(string sql, int offset) =>
        SqlPosition.FromByteOffset(sql, (ulong)Encoding.UTF8.GetByteCount(sql.AsSpan(0, offset)))!;

    private static int OffsetOf(string sql, SqlPosition position) =>
        sql.Split('\n').Take(position.Line - 1).Sum(line => line.Length + 1) + position.Column - 1;

    private static int Number(Group digits) => int.Parse(digits.ValueSpan, CultureInfo.InvariantCulture);

    [GeneratedRegex(@"/\*@([0-9]{1,7})\+([0-9]{1,7})\*/")]
    private static partial Regex Marker();
}
