using System.Text;
using System.Text.RegularExpressions;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>
/// SQL without its constants and comments. In a statement that names a person, any of them may be about her. What is left still shows
/// which tables it read and wrote, and is marked so that it cannot run.
/// </summary>
internal static partial class ErasedSql
{
    // It follows the first token, where it survives the splitting of scripts and cannot be part of a string.
    private const string Marker = " /* values erased */ ";

    // After these, a string names a table, a file or a format.
    private static readonly HashSet<string> s_beforeNames = new(StringComparer.OrdinalIgnoreCase)
    {
        "COPY", "FORMAT", "HEADER", "INTO", "TABLE", "TO", "UPDATE",
    };

    /// <summary>Whether a statement's values were erased.</summary>
    public static bool Is(string sql) => Marked().IsMatch(sql);

    /// <summary>Erases the values of a statement or a script.</summary>
    public static string Of(string sql)
    {
        var erased = new StringBuilder();
        var previous = ";";
        var previousEnd = 0;
        foreach (var (start, end) in SqlTokens.Spans(sql))
        {
            var token = sql[start..end];
            if (start > previousEnd && erased is [.., not ' ']) erased.Append(' ');
            erased.Append(s_beforeNames.Contains(previous) ? token : Blank(token));
            if (previous == ";") erased.Append(Marker);
            previous = token;
            previousEnd = end;
        }

        return erased.ToString();
    }

    private static string Blank(string token) => token switch
    {
        ['\'', ..] or ['e' or 'E', '\'', ..] => SqlText.Literal(DataSubject.Blank),
        // A dollar-quoted string, which may lack its end.
        ['$', ..] when token.LastIndexOf('$') > 0 => SqlText.Literal(DataSubject.Blank),
        [>= '0' and <= '9', ..] => "1",
        _ when bool.TryParse(token, out _) => "NULL",
        _ => token,
    };

    [GeneratedRegex(@"\A\s*(?:\w+|\() /\* values erased \*/")]
    private static partial Regex Marked();
}
