using System.IO.Compression;
using System.Runtime.CompilerServices;
using ZstdSharp;

namespace Pipeline.Storage;

/// <summary>Unpacks files that are compressed by gzip, zstd or zip.</summary>
internal static class Packed
{
    private const string Corrupt = "It is corrupt or truncated.";
    private const int MaxTables = 1_000;

    private static readonly string[] s_extensions = [".gz", ".zst", ".zip"];

    private static ReadOnlySpan<byte> GzipMagic => [0x1F, 0x8B];

    private static ReadOnlySpan<byte> ZstdMagic => [0x28, 0xB5, 0x2F, 0xFD];

    private static ReadOnlySpan<byte> ZipMagic => [0x50, 0x4B, 0x03, 0x04];

    /// <summary>Whether a file that starts so is decompressed whatever its name.</summary>
    public static bool HasMagic(ReadOnlySpan<byte> start) => start.StartsWith(GzipMagic) || start.StartsWith(ZstdMagic);

    /// <summary>Whether a file is compressed, by its name.</summary>
    /// <param name="path">The name.</param>
    /// <param name="inner">The name of what is in it; empty where it says nothing, as <c>data.zip</c>.</param>
    public static bool Is(string path, out string inner)
    {
        var extension = s_extensions.FirstOrDefault(e => path.EndsWith(e, StringComparison.OrdinalIgnoreCase));
        inner = extension is null ? path : path[..^extension.Length];
        if (extension == ".zip" && Path.GetExtension(inner).Length == 0) inner = "";
        return extension is not null;
    }

    /// <summary>Unpacks a file that has one table.</summary>
    /// <exception cref="FormatException">It has several, or none.</exception>
    public static async Task<(string File, string Name)> OpenAsync(string file, string path, TaskFolder folder, CancellationToken ct)
    {
        var tables = await OpenAllAsync(file, path, folder, ct).Take(2).ToListAsync(ct);
        return tables is [var only] ? only
            : throw new FormatException($"It contains several tables, such as {tables[0].Name} and {tables[1].Name}. Extract it.");
    }

    /// <summary>Unpacks a file, whatever it is called; one that is not compressed stays where it is.</summary>
    /// <returns>Each table in it, and its name. The next one overwrites its file.</returns>
    /// <exception cref="FormatException">It has none, or too many.</exception>
    /// <exception cref="InvalidDataException">It is damaged.</exception>
    public static async IAsyncEnumerable<(string File, string Name)> OpenAllAsync(
        string file, string path, TaskFolder folder, [EnumeratorCancellation] CancellationToken ct, ReadReport? report = null)
    {
        await using var content = PortableFile.OpenRead(file);
        var magic = new byte[4];
        var read = await content.ReadAtLeastAsync(magic, magic.Length, throwOnEndOfStream: false, ct);
        content.Position = 0;
        var isNamed = Is(path, out var name);
        if (isNamed && EndsWithinMagic(magic.AsSpan(0, read))) throw new InvalidDataException(Corrupt);
        if (HasMagic(magic))
        {
            yield return await WriteAsync(
                magic.StartsWith(GzipMagic) ? Decompression.Gzip(content) : new DecompressionStream(content), name);
        }
        else if (isNamed && magic.StartsWith(ZipMagic))
        {
            using var archive = new ZipArchive(content, ZipArchiveMode.Read);
            var tables = TablesIn(archive);
            if (report is not null) ReportOthers([.. FilesIn(archive).Except(tables)], tables[0], report);
            foreach (var entry in tables) yield return await WriteAsync(await entry.OpenAsync(ct), entry.FullName, entry.Length);
        }
        else
        {
            yield return (file, name);
        }

        async Task<(string, string)> WriteAsync(Stream unpacked, string inner, long? length = null)
        {
            await using (unpacked)
            {
                var target = folder.File("unpacked");
                await using var output = File.Create(target);
                try
                {
                    await unpacked.CopyToAsync(output, ct);
                }
                catch (Exception e) when (e is ZstdException or EndOfStreamException or InvalidDataException)
                {
                    throw new InvalidDataException(Corrupt, e);
                }

                // ZipArchive verifies the checksum at an entry's last byte, which an entry that ends early never reaches.
                if (output.Length < length) throw new InvalidDataException(Corrupt);
                return (target, inner);
            }
        }
    }

    // What macOS adds to archives is nobody's data.
    private static List<ZipArchiveEntry> FilesIn(ZipArchive archive) =>
        [.. archive.Entries.Where(
            e => e.Length > 0 && !e.FullName.StartsWith("__MACOSX", StringComparison.Ordinal) && !e.Name.StartsWith('.'))];

    private static void ReportOthers(List<ZipArchiveEntry> others, ZipArchiveEntry table, ReadReport report)
    {
        if (others.Count == 0) return;
        if (others.Find(other => TxtFiles.Is(other.Name) && FirstLineOf(other) == FirstLineOf(table)) is { } rows)
        {
            throw new FormatException($"{rows.FullName} has the header of {table.FullName}, but a .txt file in a zip is not loaded. "
                + "Rename it to .csv, or take it out of the zip.");
        }

        report.Add($"Skipped {ReadReport.Plural(others.Count, "file")} of the zip that cannot be loaded as a table.");

        static string FirstLineOf(ZipArchiveEntry entry)
        {
            using var reader = new StreamReader(entry.Open());
            var start = new char[1 << 12];
            return new string(start, 0, reader.ReadBlock(start)).Split('\r', '\n')[0];
        }
    }

    private static List<ZipArchiveEntry> TablesIn(ZipArchive archive)
    {
        var entries = FilesIn(archive);
        var tables = entries.FindAll(e => TableFile.Is(e.Name) || e.Name == DatasetFolders.DataName(e.Name));
        if (tables.Count > MaxTables)
            throw new FormatException($"It contains more than {MaxTables} tables. Extract it, and send the folder.");
        return tables.Count > 0 ? tables : throw new FormatException(entries.Count == 0 ? "It is empty."
            : $"It contains no table, only {string.Join(", ", entries.Take(3).Select(e => e.FullName))}.");
    }

    private static bool EndsWithinMagic(ReadOnlySpan<byte> start) =>
        start.Length is > 0 and < 4 && (GzipMagic.StartsWith(start) || ZstdMagic.StartsWith(start) || ZipMagic.StartsWith(start));
}
