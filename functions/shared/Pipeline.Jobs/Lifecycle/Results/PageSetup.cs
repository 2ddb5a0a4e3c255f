using System.IO.Compression;
using System.Text;

namespace Pipeline.Jobs;

/// <summary>Makes wide sheets print on the width of one page, in landscape. SpreadCheetah has no option for that.</summary>
internal static class PageSetup
{
    /// <summary>The characters that fit on A4 and on Letter in portrait.</summary>
    public const int PortraitWidth = 80;

    private const string End = "</worksheet>";
    private const string Fits = """<sheetPr><pageSetUpPr fitToPage="1"/></sheetPr>""";
    private const string Landscape = """<pageSetup orientation="landscape" fitToWidth="1" fitToHeight="0"/>""";
    private const int HeadBytes = 1_024;
    private const int BufferBytes = 64 << 10;

    /// <summary>Rewrites a workbook, given the widths of its sheets in their order.</summary>
    public static async Task ApplyAsync(string path, IReadOnlyList<long> widths, CancellationToken ct)
    {
        var wide = widths.Index().Where(one => one.Item > PortraitWidth)
            .Select(one => $"xl/worksheets/sheet{one.Index + 1}.xml").ToHashSet();
        if (wide.Count == 0) return;
        var copy = $"{path}.pages";
        await using (var source = new ZipArchive(PortableFile.OpenRead(path)))
        await using (var target = new ZipArchive(File.Create(copy), ZipArchiveMode.Create))
        {
            foreach (var entry in source.Entries)
            {
                await using var from = await entry.OpenAsync(ct);
                await using var to = await target.CreateEntry(entry.FullName, CompressionLevel.Fastest).OpenAsync(ct);
                await (wide.Contains(entry.FullName) ? CopySheetAsync(from, to, entry.Length - End.Length, ct) : from.CopyToAsync(to, ct));
            }
        }

        PortableFile.Replace(copy, path);
    }

    // The schema wants sheetPr as the first child of the worksheet, and pageSetup after all that these sheets have.
    private static async Task CopySheetAsync(Stream from, Stream to, long lengthBeforeEnd, CancellationToken ct)
    {
        var buffer = new byte[BufferBytes];
        var head = buffer.AsMemory(0, (int)Math.Min(HeadBytes, lengthBeforeEnd));
        await from.ReadExactlyAsync(head, ct);
        var root = head.Span.IndexOf("<worksheet"u8);
        var children = root + head.Span[root..].IndexOf((byte)'>') + 1;
        await to.WriteAsync(head[..children], ct);
        await to.WriteAsync(Encoding.UTF8.GetBytes(Fits), ct);
        await to.WriteAsync(head[children..], ct);
        for (var left = lengthBeforeEnd - head.Length; left > 0; left -= BufferBytes)
        {
            var part = buffer.AsMemory(0, (int)Math.Min(BufferBytes, left));
            await from.ReadExactlyAsync(part, ct);
            await to.WriteAsync(part, ct);
        }

        await to.WriteAsync(Encoding.UTF8.GetBytes(Landscape + End), ct);
    }
}
