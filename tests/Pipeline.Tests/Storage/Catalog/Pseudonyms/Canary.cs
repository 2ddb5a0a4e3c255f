using System.Text;

namespace Pipeline.Tests.Storage.Pseudonyms;

/// <summary>Looks for a value in all that a store has on disk.</summary>
internal static class Canary
{
    /// <summary>The files that hold a text, in their bytes or in the rows of a Parquet file, whose pages are compressed.</summary>
    public static List<string> FilesWith(string folder, string text)
    {
        var bytes = Encoding.UTF8.GetBytes(text);
        return [.. Directory.EnumerateFiles(folder, "*", SearchOption.AllDirectories).Where(f => File.ReadAllBytes(f).AsSpan().IndexOf(bytes) >= 0 || HasRow(f, text)).Select(f => Path.GetRelativePath(folder, f))];
    }

    private static bool HasRow(string file, string text)
    {
        if (!File.ReadAllBytes(file).AsSpan().StartsWith("PAR1"u8)) return false;
        using var duck = new DuckDb();
        return (long)duck.Value($"select count(*) from (select cast(t as varchar) as row from read_parquet('{file.Replace("'", "''", StringComparison.Ordinal)}', hive_partitioning = false) t) where contains(row, '{text}')")! > 0;
    }
}
