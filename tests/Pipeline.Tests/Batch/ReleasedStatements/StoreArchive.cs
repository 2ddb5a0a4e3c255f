using System.Globalization;
using System.IO.Compression;

namespace Pipeline.Tests.Batch.ReleasedStatements;

/// <summary>Archives files with their exact times, because a plan pins its inputs by ETags that are derived from those.</summary>
internal static class StoreArchive
{
    public static void Add(ZipArchive archive, string root, IEnumerable<string> files)
    {
        foreach (var file in files.Order(StringComparer.Ordinal))
        {
            var entry = archive.CreateEntryFromFile(file, Path.GetRelativePath(root, file).Replace('\\', '/'));
            entry.Comment = File.GetLastWriteTimeUtc(file).Ticks.ToString(CultureInfo.InvariantCulture);
        }
    }

    public static void Extract(string path, string root)
    {
        using var archive = ZipFile.OpenRead(path);
        archive.ExtractToDirectory(root);
        foreach (var entry in archive.Entries)
        {
            var modified = new DateTime(long.Parse(entry.Comment, CultureInfo.InvariantCulture), DateTimeKind.Utc);
            File.SetLastWriteTimeUtc(Path.Combine(root, entry.FullName), modified);
        }
    }
}
