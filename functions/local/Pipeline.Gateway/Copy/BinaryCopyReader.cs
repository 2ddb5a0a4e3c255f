using System.Buffers.Binary;
using System.Runtime.InteropServices;

namespace Pipeline.Gateway;

/// <summary>Parses COPY's binary format, in pieces that may end anywhere.</summary>
internal sealed class BinaryCopyReader(CopyOptions options, CopyRows rows) : ICopyReader
{
    private readonly List<byte> _pending = [];
    private bool _hasHeader;
    private bool _hasEnded;

    public void Read(ReadOnlySpan<byte> data)
    {
        _pending.AddRange(data);
        var rest = CollectionsMarshal.AsSpan(_pending);
        while ((_hasHeader ? ReadRow(rest) : ReadHeader(rest)) is > 0 and var length) rest = rest[length..];
        if (rest.Length > CopyRows.MaxRowLength) throw rows.TooLong();
        _pending.RemoveRange(0, _pending.Count - rest.Length);
    }

    public void Complete()
    {
        if (!_hasHeader || _pending.Count > 0) throw rows.Malformed("the data ends too early");
    }

    // Both return the bytes that they have read; 0 if more are needed.
    private int ReadHeader(ReadOnlySpan<byte> data)
    {
        var fixedLength = CopyOptions.Signature.Length + 8;
        if (data.Length < fixedLength) return 0;
        if (!data.StartsWith(CopyOptions.Signature) || BinaryPrimitives.ReadInt16BigEndian(data[CopyOptions.Signature.Length..]) != 0)
            throw rows.Malformed("the data does not start with the header of the binary format");
        var length = fixedLength + (long)BinaryPrimitives.ReadUInt32BigEndian(data[(fixedLength - 4)..]);
        _hasHeader = data.Length >= length;
        return _hasHeader ? (int)length : 0;
    }

    private int ReadRow(ReadOnlySpan<byte> data)
    {
        if (data.Length < 2) return 0;
        if (_hasEnded) throw rows.Malformed("data follows the end marker");
        var count = BinaryPrimitives.ReadInt16BigEndian(data);
        _hasEnded = count == -1;
        if (_hasEnded) return 2;
        rows.CheckWidth(count);
        var end = 2;
        for (var i = 0; i < count; i++)
        {
            if (data.Length - end < 4) return 0;
            var length = Math.Max(0, BinaryPrimitives.ReadInt32BigEndian(data[end..]));
            if (data.Length - end - 4 < length) return 0;
            end += 4 + length;
        }

        var row = new Message('\0', data[..end].ToArray());
        rows.AddBinary(row.List(row.Value), options.Encoding);
        return end;
    }
}
