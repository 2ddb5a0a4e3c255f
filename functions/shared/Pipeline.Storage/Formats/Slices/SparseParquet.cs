using System.Buffers;
using Microsoft.Win32.SafeHandles;

namespace Pipeline.Storage;

/// <summary>Writes local Parquet files that have only some chunks of a stored file, each at its original offset.</summary>
internal static class SparseParquet
{
    // Small enough to stay in the processor's cache.
    private const int CopyBufferBytes = 256 << 10;

    /// <summary>Creates a file without chunks, whose footer names only some row groups.</summary>
    public static SafeFileHandle Create(string path, ObjectInfo file, ParquetFooter footer, List<int> rowGroups)
    {
        var sliced = FooterSlicer.Slice(footer.Bytes.Span, rowGroups, rowGroups.Sum(group => footer.RowGroups[group].Rows));
        var handle = PortableFile.CreateSparse(path);
        try
        {
            RandomAccess.Write(handle, "PAR1"u8, 0);
            RandomAccess.Write(handle, sliced, file.Length - footer.Length);
            return handle;
        }
        catch
        {
            handle.Dispose();
            throw;
        }
    }

    /// <summary>Copies ranges from one such file to another.</summary>
    public static void Copy(string from, SafeFileHandle to, IEnumerable<ByteRange> ranges)
    {
        using var source = PortableFile.OpenReadHandle(from);
        using var buffer = MemoryPool<byte>.Shared.Rent(CopyBufferBytes);
        foreach (var range in ranges)
        {
            for (var offset = range.Offset; offset < range.End;)
            {
                var part = buffer.Memory.Span[..(int)Math.Min(CopyBufferBytes, range.End - offset)];
                var read = RandomAccess.Read(source, part, offset);
                if (read == 0) throw new EndOfStreamException($"'{from}' shrank while it was being read.");
                RandomAccess.Write(to, part[..read], offset);
                offset += read;
            }
        }
    }
}
