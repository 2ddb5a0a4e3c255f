using System.Security.Cryptography;
using System.Text;
using System.Text.RegularExpressions;

namespace Pipeline.Sql;

/// <summary>How schemas map to datasets: the table <c>hr.staff</c> is the dataset of that name, and <c>public</c> has no prefix.</summary>
internal static partial class SchemaNames
{
    public const string Public = "public";
    public const string Information = "information_schema";

    /// <summary>What a session calls the schema of its temporary tables.</summary>
    public const string Temporary = "pg_temp";

    /// <summary>The name of the one database, unless a connection gives it another.</summary>
    public const string Database = "pipeline";

    /// <summary>Whether a name stands for the schema without a prefix, which DuckDB calls <c>main</c>.</summary>
    public static bool IsPublic(string schema) => SqlNames.Same(schema, Public) || SqlNames.Same(schema, "main");

    /// <summary>The dataset of a table.</summary>
    public static string Join(string? schema, string table) => schema is null || IsPublic(schema) ? table : $"{schema}.{table}";

    /// <summary>What precedes the first dot of a dataset's name; null without one. It is its schema if that exists.</summary>
    public static string? PrefixOf(string dataset) =>
        dataset.IndexOf('.', StringComparison.Ordinal) is > 0 and var dot ? dataset[..dot] : null;

    /// <summary>A dataset's name without its prefix.</summary>
    public static string WithoutPrefix(string dataset) => PrefixOf(dataset) is { } prefix ? dataset[(prefix.Length + 1)..] : dataset;

    /// <summary>The schema of a session's temporary tables. Jobs show it, so it does not reveal the session's id.</summary>
    public static string TemporaryOf(string session) =>
        $"{Temporary}_{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(session)))[..12]}";

    /// <summary>Whether a name is that of a temporary schema, or of a dataset in one.</summary>
    public static bool IsTemporary(string name) => TemporaryName().IsMatch(name);

    [GeneratedRegex(@"\Apg_temp_[0-9a-f]{12}(?:\.|\z)")]
    private static partial Regex TemporaryName();
}
