using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>
/// Reads row-oriented files behind a connection in place: delimited text, JSON and Avro. The columns come from a
/// <see cref="RowFileSampler"/>. Each task converts whole files as an upload does, since only a reader that starts at the top knows where
/// a quoted value ends. A value that does not fit its column's type fails the query.
/// </summary>
internal static class RowFiles
{
    private const int RequestBytes = 8 << 20;

    private static readonly StringComparer s_names = StringComparer.OrdinalIgnoreCase;

    /// <summary>Describes files of one format as a table, with estimated numbers of rows.</summary>
    public static async Task<DatasetSnapshot> DescribeAsync(
        IObjectStore store, string name, IReadOnlyList<ObjectInfo> files, TextOptions options, LoadTarget? target, CancellationToken ct)
    {
        var (partitionColumns, partitions) = PartitionColumns.Read(name, files);
        var (columns, rowsPerByte) = await new RowFileSampler(store, name, files, options, target).ReadAsync(ct);
        var types = columns.ToDictionary(column => column.Name, column => column.Type);
        HashSet<string>? ofTarget = target is null ? null : [.. types.Keys.Where(own => target.Known.TypeOf(own) is not null)];
        var withDefault = target?.Columns.Where(column => column.Default is not null).Select(column => column.Name).ToList();
        List<DatasetFile> planned =
        [
            .. files.Select((file, i) =>
                new DatasetFile(file with { ETag = VersionOf(file).ToJson() }, partitions[i], Estimate(columns, file.Length, rowsPerByte))),
        ];
        return DatasetSnapshot.OfFiles(name, planned, partitionColumns);

        RowFileVersion VersionOf(ObjectInfo file) =>
            RowFileVersion.Of(file, types, target?.Options.Complete(options, file.Path) ?? options) with
            {
                OfTarget = ofTarget,
                WithDefault = withDefault,
                NeedsAllColumns = target?.NeedsAllColumns(file.Path) == true,
            };
    }

    /// <summary>Converts those of the needed columns that a file has to a local Parquet file.</summary>
    public static async Task<LocalSlice> FetchAsync(IObjectStore store, ParquetSlice slice, TaskFolder folder, CancellationToken ct)
    {
        var version = RowFileVersion.Parse(slice.ETag);
        var format = FileFormat.Of(slice.Path)!;
        if (format == FileFormat.NetCdf) return await NetCdfFiles.FetchAsync(store, slice, folder, ct);
        using var scratch = TaskFolder.Create();
        var (local, target) = (scratch.File("rows"), folder.File($"{Guid.NewGuid():N}{DatasetFolders.Extension}"));
        await DownloadAsync(store, slice.Path, version.ETag, version.Length, local, ct);
        var converted = await ConvertAsync(local, slice.Path, version.ToOptions(), version.ToColumns(format, slice.Columns), scratch, ct);
        Warn(slice, converted.Warnings);
        CheckColumns(slice, version, format, [.. converted.Footer.Columns.Select(column => column.Name)]);
        await SelectAsync(converted, version, slice, target, ct);
        var footer = await FooterReader.ReadAsync(target, slice.Path, ct);
        return new LocalSlice(target, Rows: null, IsInPlace: false, version.Length)
        {
            Columns = footer.Columns,
            RowGroups = [new ParquetRowGroup(0, footer.Rows, [])],
            RowsFetched = footer.Rows,
            Converted = converted,
            Findings = version.OfTarget is null ? null : (await ContentHash.OfFileAsync(local, slice.Path, ct)).With(converted.Report),
        };
    }

    /// <summary>Converts the local copy of a file, whose mounted path shows its format.</summary>
    /// <exception cref="DamagedFileException">It is no table, or does not fit the types.</exception>
    public static async Task<ConvertedFile> ConvertAsync(
        string local, string path, TextOptions options, KnownColumns known, TaskFolder folder, CancellationToken ct)
    {
        try
        {
            var report = new ReadReport();
            var (parquet, _) = await TableFile.ConvertAsync(local, path, options, folder, ct, known, report);
            var footer = await FooterReader.ReadAsync(parquet, path, ct);
            List<DatasetColumn> columns = [.. footer.Columns.Select(column => column with { Type = footer.OriginalType(column) })];
            var warnings = report.Warnings.Select(RowFileOptions.Respell).ToList();
            return new ConvertedFile(parquet, footer with { Columns = columns }, warnings, report);
        }
        catch (DamagedFileException e) when (e.InnerException is FormatException cause)
        {
            throw Unreadable(path, cause);
        }
    }

    /// <summary>The error for a file at a mounted path.</summary>
    public static DamagedFileException Unreadable(string path, Exception cause) =>
        new($"{ConnectedStore.FileOf(path)}", RowFileOptions.Respell(TextEncodings.MessageOf(cause)), cause);

    /// <summary>Copies the first bytes of one version of a file.</summary>
    public static async Task DownloadAsync(IObjectStore store, string path, string etag, long length, string target, CancellationToken ct)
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

    private static void Warn(ParquetSlice slice, IEnumerable<string> warnings) =>
        ReadWarnings.Add(ReadWarnings.ForFile(Path.GetFileName(slice.Path), warnings));

    private static void CheckColumns(ParquetSlice slice, RowFileVersion version, FileFormat format, List<string> found)
    {
        var file = $"{ConnectedStore.FileOf(slice.Path)}";
        var unknown = found.Except(version.Types.Keys, s_names).ToList();
        if (version.WithDefault is { } withDefault)
        {
            if (unknown.Count > 0) throw LoadTarget.UnknownColumns(file, unknown, version.Types.Keys, AdviseAliases());
            if (slice.Columns.Except([.. found, .. withDefault], s_names).ToList() is not { Count: > 0 } missing) return;
            if (version.NeedsAllColumns) throw LoadTarget.LacksColumns(slice.Path, missing);
            ReadWarnings.Add([LoadTarget.MissingColumns(missing)]);
        }
        else if (!format.HasOptionalColumns && (unknown.Count > 0 || found.Count != version.Types.Count))
        {
            throw new StorageException($"'{file}' has other columns than the first file. Read each, and use UNION ALL BY NAME.");
        }
        else if (unknown.Count > 0)
        {
            if (unknown.Count == found.Count) throw LoadTarget.NoCommonColumn(slice.Path);
            // A query that leaves out a column names those that it wants.
            if (version.Types.Keys.Except(slice.Columns, s_names).Any()) return;
            throw new StorageException($"'{file}' has {FileNames.Some(unknown)}, which the first rows lack, so the result would lack it "
                + $"too. Add it after the table's name: ?types={string.Join(',', unknown.Take(FileNames.MaxNamed).Select(AsText))}");
        }

        static string AsText(string column) => $"{column}=VARCHAR";

        // A task does not know the table's name.
        string AdviseAliases() => LoadOptions.Of(null).AdviseAliases(file, unknown, [.. version.Types.Keys.Except(found, s_names)]);
    }

    private static async Task SelectAsync(
        ConvertedFile converted, RowFileVersion version, ParquetSlice slice, string target, CancellationToken ct)
    {
        var found = converted.Footer.Columns.ToTable("t", []);
        // A file needs at least one column.
        var columns = found.Columns
            .Join(slice.Columns, own => own.Name, name => name, (own, name) => Select(own, new(name, version.Types[name])), s_names)
            .DefaultIfEmpty((Sql: SqlText.Name(found.Columns[0].Name), Column: found.Columns[0])).ToList();
        var part = slice.Part.Of == 1 ? "" : $"QUALIFY row_number() OVER () % {slice.Part.Of} = {slice.Part.Number}";
        using var session = DuckDbSession.Rent();
        session.AddTable(found, [new ParquetFile(converted.Parquet)]);
        session.Confine(target);
        try
        {
            await session.WriteResultAsync(
                $"SELECT {string.Join(", ", columns.Select(column => column.Sql))} FROM t {part}",
                columns.ConvertAll(column => column.Column), target, "snappy", [], ct);
        }
        catch (Exception e) when (e is SqlException or SqlExecutionException { IsTransient: false })
        {
            throw Unreadable(slice.Path, e);
        }

        (string Sql, ColumnSchema Column) Select(ColumnSchema own, ColumnSchema wanted)
        {
            if (Holds(wanted.Type, own.Type)) return (SqlText.Name(own.Name), wanted);
            // The sample gives Avro's integers and floats the type DOUBLE if their values allow it.
            var isChecked = version.SourceOf(wanted.Name) is TypeSource.Declaration or TypeSource.Option
                || (FileFormat.Of(slice.Path) == FileFormat.Avro && wanted.Type == "DOUBLE");
            if (isChecked) return (LosslessCast.Of(SqlText.Name(own.Name), own.Type, wanted), wanted);
            var suggested = DuckDbType.Parse(own.Type).Children.Count > 0 ? "JSON" : own.Type;
            throw new StorageException($"Column '{own.Name}' of '{ConnectedStore.FileOf(slice.Path)}' is {own.Type}, but the first rows "
                + $"made it {wanted.Type}. Declare its type after the table's name: ?types={own.Name}={suggested}");
        }
    }

    private static bool Holds(string type, string other) =>
        CommonType.Of(type, other) is { } common && DeltaTypes.AreEqual(DuckDbType.Parse(common), DuckDbType.Parse(type));

    private static ParquetFooter Estimate(List<DatasetColumn> columns, long bytes, double rowsPerByte)
    {
        var rows = Math.Max(1, (long)(bytes * rowsPerByte));
        // count(*) reads the smallest column, which should not be one whose fields may vary.
        var chunks = columns.Select(column => new ParquetChunk(
            (bytes / columns.Count) + (column.Type.Contains("STRUCT(", StringComparison.Ordinal) ? 2 : 1), [], ChunkStatistics.Unknown));
        return new ParquetFooter(columns, rows, [new ParquetRowGroup(0, rows, [.. chunks])], 0);
    }
}
