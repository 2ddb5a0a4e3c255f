using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.RegularExpressions;
using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>
/// Reads CSV files behind a connection in place. The columns come from the start of the first file. Each task converts whole files as an
/// upload does, since only a reader that starts at the top knows where a quoted value ends. A value that does not fit its column's type
/// fails the query.
/// </summary>
internal static partial class CsvSource
{
    private const int SampleBytes = 4 << 20;
    private const int MaxCompressedSampleBytes = 64 << 20;
    private const int RequestBytes = 8 << 20;
    private const string VersionStart = """{"csv":""";

    /// <summary>Whether a file is one, by its name; it may be compressed.</summary>
    public static bool Is(string path) =>
        TableFile.IsPlainText(Packed.Is(path, out var inner) ? inner : path) && !DatasetFolders.IsHiddenFile(path);

    /// <summary>Whether a slice's version is that of such a file.</summary>
    public static bool IsVersion(string version) => version.StartsWith(VersionStart, StringComparison.Ordinal);

    /// <summary>Reads what follows the question mark in a table's name.</summary>
    public static TextOptions ParseOptions(string text)
    {
        try
        {
            return text.Split('&', StringSplitOptions.RemoveEmptyEntries).Aggregate(TextOptions.None, (all, one) => one.Split('=', 2) switch
            {
                ["types", var types] => all with { Types = TextOptions.ReadTypes(types) },
                ["decimal", ("point" or "comma") and var mark] => all with { Decimal = Enum.Parse<DecimalMark>(mark, ignoreCase: true) },
                ["dateOrder", ("dmy" or "mdy") and var order] => all with { DateOrder = Enum.Parse<DateOrder>(order, ignoreCase: true) },
                ["keep", var keep] => all with { Keep = TextOptions.ReadKeep(keep) },
                ["header", var line] when int.TryParse(line, NumberStyles.None, CultureInfo.InvariantCulture, out var header) =>
                    all with { Header = header },
                ["separator", "tab"] => all with { Separator = '\t' },
                ["separator", [var separator]] => all with { Separator = separator },
                _ => throw new FormatException($"'{one}' is not a valid option. Use types=COLUMN=TYPE,…, decimal=point or comma, "
                    + "dateOrder=dmy or mdy, header=LINE, separator=CHARACTER or keep=all."),
            });
        }
        catch (FormatException e)
        {
            throw new StorageException(e.Message, e);
        }
    }

    /// <summary>Describes files as a table, with estimated numbers of rows.</summary>
    public static async Task<DatasetSnapshot> DescribeAsync(
        IObjectStore store, string name, IReadOnlyList<ObjectInfo> files, TextOptions options, KnownColumns? target, CancellationToken ct)
    {
        using var folder = TaskFolder.Create();
        var (first, local) = (files[0], folder.File("sample"));
        var isCompressed = Packed.Is(first.Path, out _);
        if (isCompressed && first.Length > MaxCompressedSampleBytes)
            throw new StorageException($"'{first.Path}' is too large to detect its columns while compressed. Upload it as a dataset.");
        var sampled = isCompressed ? first.Length : Math.Min(first.Length, SampleBytes);
        await DownloadAsync(store, first.Path, first.ETag, sampled, local, ct);
        if (sampled < first.Length) await CutLastRowAsync(local, ct);
        var (parquet, facts) = await TableFile.ConvertAsync(local, first.Path, options, folder, ct, target);
        var sample = await FooterReader.ReadAsync(parquet, first.Path, ct);
        List<DatasetColumn> columns = [.. sample.Columns.Select(column => new DatasetColumn(column.Name, column.Type, Nullable: true))];
        var version = new CsvVersion(
            "", 0, columns.ToDictionary(column => column.Name, column => column.Type), [.. options.Types.Select(type => type.Key)],
            options.Decimal, options.DateOrder)
        {
            OfTarget = target is null ? null : [.. columns.Select(column => column.Name).Where(own => target.TypeOf(own) is not null)],
            Keep = options.Keep,
            Header = options.Header,
            Separator = options.Separator,
            Marks = facts.Marks,
            DetectedOrder = facts.DateOrder,
        };
        var (partitionColumns, partitions) = PartitionColumns.Read(name, files);
        List<DatasetFile> planned =
        [
            .. files.Select((file, i) => new DatasetFile(
                file with
                {
                    ETag = JsonSerializer.Serialize(version with { Csv = file.ETag, Length = file.Length }, JsonSerializerOptions.Web),
                },
                partitions[i], Estimate(columns, file.Length, (double)sample.Rows / Math.Max(1, sampled)))),
        ];
        return new DatasetSnapshot(
            name, null, DatasetSchema.Join(name, planned, partitionColumns), partitionColumns,
            [.. planned.Select(file => new SnapshotFile(file.Object, file.Partition) { Rows = file.Rows, Footer = file.Footer })]);
    }

    /// <summary>Converts the needed columns of a file to a local Parquet file.</summary>
    public static async Task<LocalSlice> FetchAsync(IObjectStore store, ParquetSlice slice, TaskFolder folder, CancellationToken ct)
    {
        var version = JsonSerializer.Deserialize<CsvVersion>(slice.ETag, JsonSerializerOptions.Web)!;
        using var scratch = TaskFolder.Create();
        var (local, target) = (scratch.File("rows"), folder.File($"{Guid.NewGuid():N}{DatasetFolders.Extension}"));
        await DownloadAsync(store, slice.Path, version.Csv, version.Length, local, ct);
        var (parquet, facts) = await TableFile.ConvertAsync(local, slice.Path, version.ToOptions(), scratch, ct, version.ToColumns());
        ReadWarnings.Add(ReadWarnings.ForFile(Path.GetFileName(slice.Path), facts.Warnings.Select(WithOptionsOfName)));
        var found = (await FooterReader.ReadAsync(parquet, slice.Path, ct)).Columns.ToTable("t", []);
        if (!found.Columns.Select(column => column.Name).ToHashSet(StringComparer.Ordinal).SetEquals(version.Types.Keys))
        {
            var remedy = version.OfTarget is null ? "Read each, and use UNION ALL BY NAME." : "Correct it, or load it by its own name.";
            throw new StorageException($"'{slice.Path}' has other columns than the first file. {remedy}");
        }
        await SelectAsync(found, parquet, version.Types, slice, target, ct);
        var footer = await FooterReader.ReadAsync(target, slice.Path, ct);
        return new LocalSlice(target, Rows: null, IsInPlace: false, version.Length)
        {
            Columns = footer.Columns,
            RowGroups = [new ParquetRowGroup(0, footer.Rows, [])],
            RowsFetched = footer.Rows,
        };
    }

    private static async Task SelectAsync(
        TableSchema found, string parquet, Dictionary<string, string> types, ParquetSlice slice, string target, CancellationToken ct)
    {
        // A file needs at least one column.
        var columns = found.Columns.IntersectBy(slice.Columns, column => column.Name).DefaultIfEmpty(found.Columns[0]).ToList();
        var part = slice.Part.Of == 1 ? "" : $"QUALIFY row_number() OVER () % {slice.Part.Of} = {slice.Part.Number}";
        if (columns.Find(column => column.Type != types[column.Name]) is { } other)
        {
            throw new StorageException($"Column '{other.Name}' of '{slice.Path}' is {other.Type}, but the first rows made it "
                + $"{types[other.Name]}. Declare its type after the table's name: ?types={other.Name}={other.Type}");
        }

        using var session = DuckDbSession.Rent();
        session.AddTable(found, [new ParquetFile(parquet)]);
        session.Confine(target);
        await session.WriteResultAsync(
            $"SELECT {string.Join(", ", columns.Select(column => SqlText.Name(column.Name)))} FROM t {part}",
            columns, target, "snappy", [], ct);
    }

    // Here, options follow the table's name: --keep spaces is ?keep=spaces.
    private static string WithOptionsOfName(string warning) => CommandLineOption().Replace(
        warning.Replace("--date-order", "--dateOrder", StringComparison.Ordinal), "?$1=$2");

    [GeneratedRegex(@"(?<= )--(types|decimal|dateOrder|header|separator|keep) '?([^\s']+)'?")]
    private static partial Regex CommandLineOption();

    private static ParquetFooter Estimate(List<DatasetColumn> columns, long bytes, double rowsPerByte)
    {
        var rows = Math.Max(1, (long)(bytes * rowsPerByte));
        var chunks = columns.Select(_ => new ParquetChunk((bytes / columns.Count) + 1, [], ChunkStatistics.Unknown));
        return new ParquetFooter(columns, rows, [new ParquetRowGroup(0, rows, [.. chunks])], 0);
    }

    private static async Task DownloadAsync(IObjectStore store, string path, string etag, long length, string target, CancellationToken ct)
    {
        await using var file = File.Create(target);
        var buffer = new byte[Math.Min(length, RequestBytes)];
        while (file.Position < length)
        {
            var part = buffer.AsMemory(0, (int)Math.Min(buffer.Length, length - file.Position));
            if (await store.ReadRangeAsync(DatasetFolders.Container, path, file.Position, part, etag, ct) < part.Length)
                throw ConditionFailedException.ChangedDuringJob(DatasetFolders.Container, path);
            await file.WriteAsync(part, ct);
        }
    }

    // Ends the sample at the last line break outside quotes; in UTF-16, a zero byte follows it.
    private static async Task CutLastRowAsync(string path, CancellationToken ct)
    {
        var (bytes, end, isQuoted) = (await File.ReadAllBytesAsync(path, ct), 0, false);
        for (var i = 0; i + 1 < bytes.Length; i++)
        {
            isQuoted ^= bytes[i] == '"';
            if (bytes[i] is (byte)'\n' or (byte)'\r' && !isQuoted) end = bytes[i + 1] == 0 && i % 2 == 0 ? i + 2 : i + 1;
        }

        await File.WriteAllBytesAsync(path, bytes.AsMemory(0, end), ct);
    }

    /// <summary>What a task needs to know of a file.</summary>
    /// <param name="Csv">Its ETag.</param>
    /// <param name="Length">Its bytes.</param>
    /// <param name="Types">The table's columns.</param>
    /// <param name="Declared">Those whose type the query gave.</param>
    /// <param name="Decimal">The decimal mark that the query gave.</param>
    /// <param name="DateOrder">The order of days and months that it gave.</param>
    private sealed record CsvVersion(
        string Csv, long Length, Dictionary<string, string> Types, IReadOnlyList<string> Declared,
        DecimalMark? Decimal, DateOrder? DateOrder)
    {
        /// <summary>The columns whose types are those of the table that the file is loaded into.</summary>
        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
        public HashSet<string>? OfTarget { get; init; }

        public KeepOptions Keep { get; init; }

        public int? Header { get; init; }

        public char? Separator { get; init; }

        /// <summary>The decimal marks of the first file's columns.</summary>
        public IReadOnlyDictionary<string, DecimalMark>? Marks { get; init; }

        /// <summary>The order of days and months in the first file.</summary>
        public DateOrder? DetectedOrder { get; init; }

        public TextOptions ToOptions() => new(Decimal, DateOrder)
        {
            Types = [.. Types.Where(type => Declared.Contains(type.Key, StringComparer.OrdinalIgnoreCase))],
            Keep = Keep,
            Header = Header,
            Separator = Separator,
        };

        public KnownColumns ToColumns() => new(Types.Select(column => KeyValuePair.Create<string, KnownType?>(
            column.Key,
            new KnownType(column.Value, OfTarget?.Contains(column.Key) == true ? TypeSource.Declaration : TypeSource.Table)
            {
                Mark = Marks?.TryGetValue(column.Key, out var mark) == true ? mark : null,
                Order = DetectedOrder,
            })));
    }
}
