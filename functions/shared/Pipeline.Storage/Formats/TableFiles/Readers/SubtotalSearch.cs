using System.Text;

namespace Pipeline.Storage;

/// <summary>Finds the subtotals of <see cref="PlainText"/>. Only text in which a row has such a label is read value by value.</summary>
internal sealed class SubtotalSearch(TextDialect dialect)
{
    private const int MaxLabelBytes = 256;

    private char[] _block = [];
    private bool _blockMayHaveLabel;
    private bool _hasLabel;

    /// <summary>Must precede the rows of some bytes.</summary>
    public void BeginBlock(ReadOnlySpan<byte> block)
    {
        if (_hasLabel || dialect.KeepsTotals) return;
        if (_block.Length < block.Length) _block = new char[block.Length];
        _blockMayHaveLabel = TextValues.MayHaveTotal(_block.AsSpan(0, Encoding.UTF8.GetChars(block, _block)));
    }

    public void Add(ReadOnlySpan<byte> row) => _hasLabel = _hasLabel || (_blockMayHaveLabel && HasLabel(row));

    /// <summary>Whether the file that has the rows has a subtotal, or another fault that only its values show.</summary>
    public bool FindsOne(string file, CancellationToken ct)
    {
        if (!_hasLabel) return false;
        using var text = TextEncodings.Read(file, Encoding.UTF8);
        try
        {
            TextTable.Profile(text, dialect, [.. dialect.Names.Select(_ => new TextColumn(TextOptions.None))], new ReadReport(), ct);
            return false;
        }
        catch (FormatException)
        {
            return true;
        }
    }

    private bool HasLabel(ReadOnlySpan<byte> row)
    {
        Span<char> label = stackalloc char[MaxLabelBytes];
        var values = 0;
        foreach (var range in row.Split((byte)dialect.Separator))
        {
            if (row[range].Trim("\"\r\n"u8) is not [var first, ..] value) continue;
            var isNumber = char.IsAsciiDigit((char)first) && char.IsAsciiDigit((char)value[^1]);
            if (!isNumber && Encoding.UTF8.TryGetChars(value, label, out var length) && TextValues.IsSubtotal(label[..length])) return true;
            if (++values == TotalRows.MaxLabelPosition) break;
        }

        return false;
    }
}
