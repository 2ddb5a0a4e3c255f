using System.Globalization;

namespace Pipeline.Storage;

/// <summary>Lets a <see cref="DirectoryObjectStore"/> be copied. Versions of objects have the times of their files for names, which most ways to copy a folder
/// do not keep: jobs would take every file for a changed one. So an app notes them when it stops, and gives them back when it starts on a copy.</summary>
internal static class FileTimes
{
    /// <summary>Notes the times of all files.</summary>
    /// <param name="root">The store's directory.</param>
    public static void Note(string root)
    {
        if (!Directory.Exists(root)) return;
        var note = PathOf(root);
        Directory.CreateDirectory(Path.GetDirectoryName(note)!);
        var own = DateTime.UtcNow;
        using (var writer = new StreamWriter(note))
        {
            writer.WriteLine(Text(own.Ticks));
            foreach (var (path, file) in new DirectoryInfo(root).EnumerateDirectories().Where(container => !container.Name.StartsWith('.'))
                .SelectMany(container => DirectoryListing.Files(container.FullName, "", CancellationToken.None).Select(found => ($"{container.Name}/{found.Path}", found.File))))
            {
                if (file is { Exists: true, LinkTarget: null })
                    writer.WriteLine($"{Text(file.LastWriteTimeUtc.Ticks)} {Text(file.Length)} {path}");
            }
        }

        // By this, a copy is known.
        File.SetLastWriteTimeUtc(note, own);
    }

    /// <summary>Gives the files of a copy their times back. What was noted is forgotten: from now on, files change.</summary>
    /// <param name="root">The store's directory.</param>
    public static void Restore(string root)
    {
        var note = PathOf(root);
        if (!File.Exists(note)) return;
        using (var lines = PortableFile.ReadLines(note).GetEnumerator())
        {
            if (lines.MoveNext() && lines.Current != Text(File.GetLastWriteTimeUtc(note).Ticks))
            {
                while (lines.MoveNext())
                {
                    // A note that was cut short ends with a line that says less.
                    if (lines.Current.Split(' ', 3) is not [var time, var length, var path]) break;
                    var file = new FileInfo(Path.Combine(root, path));
                    if (file.Exists && file.LinkTarget is null && Text(file.Length) == length)
                        file.LastWriteTimeUtc = new DateTime(long.Parse(time, NumberStyles.HexNumber, CultureInfo.InvariantCulture), DateTimeKind.Utc);
                }
            }
        }

        PortableFile.Delete(note);
    }

    private static string PathOf(string root) => Path.Combine(root, ".store", "times");

    private static string Text(long number) => number.ToString("x", CultureInfo.InvariantCulture);
}
