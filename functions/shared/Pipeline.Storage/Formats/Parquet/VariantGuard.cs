using System.Data.Common;
using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>Checks the nesting of VARIANT values, which a Parquet schema does not bound and DuckDB decodes recursively.</summary>
/// <remarks>Format: https://github.com/apache/parquet-format/blob/master/VariantEncoding.md</remarks>
internal static class VariantGuard
{
    // Field numbers in parquet.thrift, and the Thrift encoding of one that it does not use.
    private const int Schema = 2;
    private const int LogicalType = 10;
    private const int Variant = 16;
    private const byte UnknownField = 0x7E;

    /// <inheritdoc cref="CheckAsync(string, string, ParquetFooter, CancellationToken)"/>
    public static async Task CheckAsync(string file, string name, CancellationToken ct) =>
        await CheckAsync(file, name, await FooterReader.ReadAsync(file, name, ct), ct);

    /// <summary>Checks a local file. One without VARIANT columns is not read.</summary>
    /// <exception cref="CorruptParquetException">A value is corrupt or nested too deeply.</exception>
    public static Task CheckAsync(string file, string name, ParquetFooter footer, CancellationToken ct) =>
        CheckAsync(() => Task.FromResult<Stream>(PortableFile.OpenRead(file)), name, footer, ct);

    /// <summary>Checks a stored file. One without VARIANT columns is not read.</summary>
    /// <exception cref="CorruptParquetException">A value is corrupt or nested too deeply.</exception>
    public static Task CheckAsync(IObjectStore store, DatasetFile file, CancellationToken ct) => CheckAsync(
        () => store.OpenReadAsync(file.Object.Container, file.Object.Path, ct),
        DatasetUploads.ShownName(file.Object.Path), file.Footer, ct);

    /// <summary>
    /// Checks the fetched columns that no upload has checked: variants behind a connection, and structs without the annotation, which only
    /// a Delta log makes variants.
    /// </summary>
    /// <exception cref="CorruptParquetException">A value is corrupt or nested too deeply.</exception>
    public static async Task CheckAsync(ParquetSlice slice, LocalSlice local, CancellationToken ct)
    {
        if (ReadColumns("\"metadata\" BLOB") is { Count: > 0 } structs) await CheckValuesAsync(local.Path, slice.Path, structs, false, ct);
        if (!ConnectedName.Is(slice.Path) || ReadColumns("JSON") is not { Count: > 0 } annotated) return;
        var footer = await FooterReader.ReadAsync(local.Path, slice.Path, ct);
        if (local.IsInPlace)
        {
            await CheckAsync(local.Path, slice.Path, footer with { Columns = annotated }, ct);
        }
        else if (WithoutVariants(footer.Bytes.Span) is { } plainFooter)
        {
            // The task's own file is sparse, and a copy of it would not be.
            await ReplaceFooterAsync(local.Path, plainFooter, ct);
            await CheckValuesAsync(local.Path, slice.Path, annotated, wereAnnotated: true, ct);
            await ReplaceFooterAsync(local.Path, footer.Bytes, ct);
        }

        List<DatasetColumn> ReadColumns(string type) => [.. local.Columns.Where(column =>
            column.Type.Contains(type, StringComparison.Ordinal) && slice.Columns.Contains(column.Name, StringComparer.OrdinalIgnoreCase))];
    }

    private static async Task CheckAsync(Func<Task<Stream>> open, string name, ParquetFooter footer, CancellationToken ct)
    {
        var columns = footer.Columns.Where(c => c.Type.Contains("JSON", StringComparison.Ordinal)).ToList();
        if (columns.Count == 0 || WithoutVariants(footer.Bytes.Span) is not { } plainFooter) return;
        using var folder = TaskFolder.Create();
        var copy = folder.File("plain.parquet");
        await using (var original = await open())
        await using (var target = File.Create(copy))
        {
            await original.CopyToAsync(target, ct);
        }

        await ReplaceFooterAsync(copy, plainFooter, ct);
        await CheckValuesAsync(copy, name, columns, wereAnnotated: true, ct);
    }

    /// <summary>Overwrites a local file's footer with one of the same length.</summary>
    public static async Task ReplaceFooterAsync(string file, ReadOnlyMemory<byte> footer, CancellationToken ct)
    {
        using var handle = File.OpenHandle(file, FileMode.Open, FileAccess.ReadWrite);
        await RandomAccess.WriteAsync(handle, footer, RandomAccess.GetLength(handle) - footer.Length, ct);
    }

    private static async Task CheckValuesAsync(
        string file, string name, List<DatasetColumn> columns, bool wereAnnotated, CancellationToken ct)
    {
        using var folder = TaskFolder.Create();
        using var session = DuckDbSession.Open(new DuckDbSessionOptions { TempDirectory = folder.Path });
        try
        {
            var source = $"read_parquet({SqlText.File(file)}, hive_partitioning = false)";
            foreach (var column in columns.Select(c => $"SELECT {SqlText.Name(c.Name)} AS v FROM {source}"))
            {
                foreach (var query in Values(DuckDbType.Parse((await session.DescribeAsync(column, ct))[0].Type), column, wereAnnotated))
                    await session.RunAsync($"FROM ({query}) WHERE v IS NOT NULL", rows => CheckRows(rows, wereAnnotated), ct);
            }
        }
        catch (Exception e) when (e is InvalidDataException or SqlException or SqlExecutionException { IsTransient: false })
        {
            throw new CorruptParquetException(name, e.Message.TrimEnd('.'), e);
        }
    }

    // Without the annotation, DuckDB reads a variant as a struct of binary fields. Null if there is no annotation.
    private static byte[]? WithoutVariants(ReadOnlySpan<byte> footer)
    {
        byte[]? patched = null;
        var reader = new ThriftCompactReader(footer);
        reader.BeginStruct();
        for (var id = 0; reader.NextField(ref id, out var type) && id != Schema;) reader.Skip(type);
        for (var elements = reader.ReadListOf(ThriftType.Struct); elements > 0; elements--)
        {
            reader.BeginStruct();
            for (var id = 0; reader.NextField(ref id, out var type);)
            {
                if (id != LogicalType)
                {
                    reader.Skip(type);
                    continue;
                }

                reader.BeginStruct();
                for (var kind = 0; reader.NextField(ref kind, out type); reader.Skip(type))
                {
                    if (kind == Variant) (patched ??= footer.ToArray())[reader.Position - 1] = UnknownField;
                }
            }
        }

        return patched;
    }

    // A query for each binary field named "value". A shredded variant has several. Without the annotation, queries decode the
    // concatenation of the metadata and the value.
    private static IEnumerable<string> Values(DuckDbType type, string query, bool wereAnnotated) => type.Name switch
    {
        "LIST" => Values(type.Children[0].Type, $"SELECT unnest(v) AS v FROM ({query})", wereAnnotated),
        "MAP" => type.Children.Zip(["map_keys", "map_values"])
            .SelectMany(c => Values(c.First.Type, $"SELECT unnest({c.Second}(v)) AS v FROM ({query})", wereAnnotated)),
        _ when !wereAnnotated && type.Children.Count == 2 && type.Children.All(c => c is ("value" or "metadata", { Name: "BLOB" })) =>
            [$"SELECT v['metadata'] || v['value'] AS v FROM ({query})"],
        _ => type.Children.SelectMany((c, i) => $"SELECT struct_extract_at(v, {i + 1}) AS v FROM ({query})" is var field
            && wereAnnotated && c is { Field: "value", Type.Name: "BLOB" } ? [field] : Values(c.Type, field, wereAnnotated)),
    };

    private static bool CheckRows(DbDataReader rows, bool wereAnnotated)
    {
        while (rows.Read())
        {
            using var stream = rows.GetStream(0);
            var value = new byte[stream.Length];
            stream.ReadExactly(value);
            var budget = value.Length;
            var start = wereAnnotated ? 0 : MetadataLength(value);
            if (start < value.Length) CheckValue(value, start, depth: 0, ref budget);
        }

        return true;
    }

    // All bytes if they do not start with a variant's metadata: a struct may have such fields by chance.
    private static long MetadataLength(byte[] bytes)
    {
        const int Version = 1;
        if (bytes is not [var header, ..] || (header & 0x0F) != Version) return bytes.Length;
        var size = (header >> 6) + 1;
        var strings = size < bytes.Length ? 1 + (size * (Number(bytes, 1, size) + 2)) : long.MaxValue;
        return strings <= bytes.Length ? strings + Number(bytes, strings - size, size) : bytes.Length;
    }

    // Elements can overlap, so a budget keeps the work linear: a valid value has fewer elements than bytes.
    private static void CheckValue(byte[] value, long at, int depth, ref int budget)
    {
        if (--budget < 0) throw Corrupt();
        var header = (int)Number(value, at, 1);
        if ((header & 3) < 2) return;
        if (depth == Nesting.MaxDepth) throw new InvalidDataException($"a VARIANT value is {Nesting.TooDeep}");
        var isObject = (header & 3) == 2;
        var (offsetSize, idSize) = (((header >> 2) & 3) + 1, isObject ? ((header >> 4) & 3) + 1 : 0);
        var countSize = (header & (isObject ? 0x40 : 0x10)) == 0 ? 1 : 4;
        var count = Number(value, at + 1, countSize);
        var offsets = at + 1 + countSize + (count * idSize);
        var elements = offsets + ((count + 1) * offsetSize);
        for (var i = 0L; i < count; i++)
            CheckValue(value, elements + Number(value, offsets + (i * offsetSize), offsetSize), depth + 1, ref budget);
    }

    private static long Number(byte[] value, long at, int size)
    {
        if (at + size > value.Length) throw Corrupt();
        var number = 0L;
        for (var i = 0; i < size; i++) number |= (long)value[at + i] << (8 * i);
        return number;
    }

    private static InvalidDataException Corrupt() => new("a VARIANT value is corrupt");
}
