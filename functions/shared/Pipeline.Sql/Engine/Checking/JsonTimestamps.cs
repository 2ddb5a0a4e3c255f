using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;

namespace Pipeline.Sql;

/// <summary>
/// DuckDB reads the timestamps of JSON without <see cref="TimestampCasts"/>, and drops their offsets. It applies them for
/// TIMESTAMPTZ, so a document is read with that type first: by the macros of <see cref="JsonGuards"/>, and by <see cref="JsonCasts"/>.
/// </summary>
internal static partial class JsonTimestamps
{
    /// <summary>The structure of a <c>from_json</c> with TIMESTAMPTZ for each timestamp.</summary>
    public static string WithZones(string structure)
    {
        var json = Encoding.UTF8.GetBytes(structure);
        var reader = new Utf8JsonReader(json, new JsonReaderOptions { AllowTrailingCommas = true });
        var (zoned, copied) = (new StringBuilder(), 0);
        while (reader.Read())
        {
            if (reader.TokenType != JsonTokenType.String) continue;
            zoned.Append(Encoding.UTF8.GetString(json, copied, (int)reader.TokenStartIndex - copied))
                .Append('"').Append(JsonEncodedText.Encode(TypeWithZones(reader.GetString()!)).Value).Append('"');
            copied = (int)reader.BytesConsumed;
        }

        return zoned.Append(Encoding.UTF8.GetString(json, copied, json.Length - copied)).ToString();
    }

    /// <summary>A type with TIMESTAMPTZ for each timestamp.</summary>
    public static string TypeWithZones(string type) =>
        TimestampOrQuoted().Replace(type, match => match.Groups["type"].Success ? "TIMESTAMPTZ" : match.Value);

    // A field that is called timestamp is followed by its type.
    [GeneratedRegex("""
        (?<type> (?<quote>"?) \b (?:timestamp(?:_us|_ms|_s)?|datetime) \k<quote> (?:\s*\(\s*[0-6]\s*\))? (?:\s+without\s+time\s+zone)?
                 (?=\s*(?:\z|[,)\[]|array\b)) )
        | "[^"]*" | '[^']*'
        """, RegexOptions.IgnoreCase | RegexOptions.IgnorePatternWhitespace)]
    private static partial Regex TimestampOrQuoted();
}
