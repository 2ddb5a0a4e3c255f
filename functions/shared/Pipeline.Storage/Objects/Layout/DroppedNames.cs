using System.Text.RegularExpressions;

namespace Pipeline.Storage;

/// <summary>The names under which dropped tables and views are retained, such as <c>pg_dropped_0123456789ab.orders</c>.</summary>
internal static partial class DroppedNames
{
    public const string Prefix = "pg_dropped_";

    /// <summary>Whether a dataset is a dropped one.</summary>
    public static bool Contains(string dataset) => Pattern().IsMatch(dataset);

    /// <summary>The name for one version of a table or a view.</summary>
    public static string Of(string name, string version) => $"{Prefix}{HexDigest.Of($"{name}/{version}", 12)}.{name}";

    [GeneratedRegex(@"\Apg_dropped_[0-9a-f]{12}\.")]
    private static partial Regex Pattern();
}
