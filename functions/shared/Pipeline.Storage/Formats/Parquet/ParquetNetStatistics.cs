using Parquet.Meta;

namespace Pipeline.Storage;

/// <summary>
/// Parquet.Net writes the bounds of timestamps in milliseconds, whatever their unit. A reader that trusts them skips matching rows.
/// </summary>
internal static class ParquetNetStatistics
{
    // A field's header has the distance to the number of the one before. With the largest, no field of the struct is a known one.
    private const byte MaxFieldDelta = 0xF0;

    // In parquet.thrift: row_groups, columns, meta_data, statistics.
    private static ReadOnlySpan<int> FieldPath => [4, 1, 3, 12];

    /// <summary>A footer of the same length, in which readers ignore the wrong statistics; null if it has none.</summary>
    public static byte[]? Hide(ReadOnlySpan<byte> footer, FileMetaData metadata)
    {
        if (metadata.CreatedBy?.StartsWith("Parquet.Net", StringComparison.Ordinal) != true) return null;
        var isWrong = metadata.Schema.Where(element => element.Type is not null).Select(HasFinerUnit).ToList();
        if (!isWrong.Contains(true)) return null;
        var found = new List<(int Column, int Position)>();
        var reader = new ThriftCompactReader(footer);
        Find(ref reader, FieldPath, 0, found);
        var patched = footer.ToArray();
        foreach (var (column, position) in found)
        {
            if (isWrong.ElementAtOrDefault(column) && (patched[position] & MaxFieldDelta) != 0) patched[position] |= MaxFieldDelta;
        }

        return footer.SequenceEqual(patched) ? null : patched;
    }

    /// <summary>Hides them in a file that Pipeline has written, for other engines too.</summary>
    public static async Task HideAsync(string file, CancellationToken ct)
    {
        if (await FooterReader.ReadAsync(file, Path.GetFileName(file), ct) is { IsPatched: true } footer)
            await VariantGuard.ReplaceFooterAsync(file, footer.Bytes, ct);
    }

    private static bool HasFinerUnit(SchemaElement leaf) =>
        leaf.LogicalType?.TIMESTAMP is { Unit.MILLIS: null } || leaf.ConvertedType == ConvertedType.TIMESTAMP_MICROS;

    // The index is that in the innermost list, which has the columns.
    private static void Find(ref ThriftCompactReader reader, scoped ReadOnlySpan<int> path, int index, List<(int, int)> found)
    {
        Nesting.EnsureStack();
        if (path.IsEmpty) found.Add((index, reader.Position));
        reader.BeginStruct();
        for (var id = 0; reader.NextField(ref id, out var type);)
        {
            if (path.IsEmpty || id != path[0])
                reader.Skip(type);
            else if (type == ThriftType.List)
                for (int i = 0, count = reader.ReadListOf(ThriftType.Struct); i < count; i++) Find(ref reader, path[1..], i, found);
            else
                Find(ref reader, path[1..], index, found);
        }
    }
}
