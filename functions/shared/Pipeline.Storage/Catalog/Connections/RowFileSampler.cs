using System.Text;
using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>
/// Finds the columns of <see cref="RowFiles"/>. Delimited text has those of its first file. JSON and Avro gain fields over time, so their
/// sample is the start of several files, from the first to the last. A load that adds columns reads everything.
/// </summary>
internal sealed class RowFileSampler(
    IObjectStore store, string name, IReadOnlyList<ObjectInfo> files, TextOptions options, LoadTarget? target)
{
    private const int SampleBytes = 4 << 20;
    private const int MaxSampledFiles = 16;
    private const int MaxWholeFileBytes = 64 << 20;

    private readonly FileFormat _format = FileFormat.Of(files[0].Path)!;

    private long _sampledBytes;

    /// <summary>The columns of the sample, the options and the target, and an estimate of how many rows a byte holds.</summary>
    public async Task<(List<DatasetColumn> Columns, double RowsPerByte)> ReadAsync(CancellationToken ct)
    {
        var known = await KnownColumnsAsync(ct);
        var samples = await SampleAsync(known, ct);
        foreach (var sample in samples) RejectRenamedColumns(sample);
        var found = samples.SelectMany(sample => sample.Footer.Columns)
            .ToLookup(column => column.Name, column => column.Type, StringComparer.OrdinalIgnoreCase);
        var columns = found.Select(column => column.Key).Union(known.Names, StringComparer.OrdinalIgnoreCase).Select(column =>
            new DatasetColumn(column, known.TypeOf(column)?.Type ?? Unify(column, [.. found[column].Distinct()], samples), Nullable: true));
        return ([.. columns], (double)samples.Sum(sample => sample.Rows) / Math.Max(1, _sampledBytes));
    }

    private TextOptions OptionsOf(ObjectInfo file) => target?.Options.Complete(options, file.Path) ?? options;

    // Types reach the readers as known columns, which a file may lack.
    private TextOptions UntypedOptionsOf(ObjectInfo file) => OptionsOf(file) with { Types = [] };

    private void RejectRenamedColumns(DatasetFile sample)
    {
        if (target is not { AddsColumns: false }) return;
        var own = sample.Footer.Columns.Select(column => column.Name).ToList();
        var (file, unknown) = (LoadOptions.FileAt(sample.Object.Path), own.FindAll(column => !target.Known.Contains(column)));
        List<string> absent = [.. target.Known.Names.Except(own, StringComparer.OrdinalIgnoreCase)];
        if (target.Options.AdviseAliases(file, unknown, absent) is not { Length: > 0 } advice) return;
        throw LoadTarget.UnknownColumns(_format == FileFormat.Json ? name : file, unknown, target.Known.Names, advice);
    }

    private async Task<KnownColumns> KnownColumnsAsync(CancellationToken ct)
    {
        try
        {
            var known = await (target?.Known ?? KnownColumns.None).WithAsync(OptionsOf(files[0]), ct);
            return ColumnsOf(known.Names, known.TypeOf);
        }
        catch (FormatException e)
        {
            throw new StorageException(e.Message, e);
        }
    }

    private KnownColumns ColumnsOf(IEnumerable<string> names, Func<string, KnownType?> typeOf) =>
        new(names.Select(column => KeyValuePair.Create(column, typeOf(column)))) { AreForConnectedJson = _format == FileFormat.Json };

    private async Task<List<DatasetFile>> SampleAsync(KnownColumns known, CancellationToken ct)
    {
        var samples = new List<DatasetFile>();
        if (target is { AddsColumns: true })
        {
            foreach (var file in files) samples.Add(await ConvertAsync(file, file.Length, known, ct));
            var stray = samples.Find(sample => !sample.Footer.Columns.Any(column => target.Known.Contains(column.Name)));
            return stray is null ? samples : throw LoadTarget.NoCommonColumn(stray.Object.Path);
        }

        var chosen = ChooseFiles();
        if (_format == FileFormat.Json) return [await ConvertJsonAsync(chosen, known, ct)];
        foreach (var file in chosen) samples.Add(await ConvertAsync(file, SampleBytes / chosen.Count, known, ct));
        return samples;
    }

    // A compressed file is read whole, so fewer of them are chosen if they are large.
    private List<ObjectInfo> ChooseFiles()
    {
        for (var count = _format.HasOptionalColumns ? Math.Min(files.Count, MaxSampledFiles) : 1; count > 0; count--)
        {
            var step = (files.Count - 1.0) / Math.Max(1, count - 1);
            var chosen = Enumerable.Range(0, count).Select(i => files[(int)Math.Round(i * step)]).ToList();
            if (chosen.Where(file => Packed.Is(file.Path, out _)).Sum(file => file.Length) <= MaxWholeFileBytes) return chosen;
        }

        throw new StorageException($"'{files[0].Path}' is too large to detect its columns while compressed. Upload it as a dataset.");
    }

    private string Unify(string column, List<string> types, List<DatasetFile> samples)
    {
        if (types.Count == 0) return "VARCHAR";
        if (DatasetSchema.TypeOf(column, types, samples, _ => _format != FileFormat.Avro) is { } common) return common;
        var any = types.Exists(type => DuckDbType.Parse(type).Children.Count > 0) ? "JSON" : "VARCHAR";
        return _format != FileFormat.Avro ? any : throw new SchemaMismatchException(
            $"Column '{column}' is {string.Join(" and ", types)} in the files of '{name}'. "
            + $"Declare its type after the table's name: ?types={column}={any}");
    }

    private async Task<DatasetFile> ConvertAsync(ObjectInfo file, long maxBytes, KnownColumns known, CancellationToken ct)
    {
        using var folder = TaskFolder.Create();
        var (local, _) = await DownloadAsync(file, maxBytes, folder, ct);
        _sampledBytes += new FileInfo(local).Length;
        var mayLackColumns = _format.HasOptionalColumns || target is not null;
        var converted = await RowFiles.ConvertAsync(local, file.Path, mayLackColumns ? UntypedOptionsOf(file) : options, known, folder, ct);
        return new DatasetFile(file, [], converted.Footer);
    }

    // The rows of all chosen files become one file, so that the fields of nested objects are merged as within a file.
    private async Task<DatasetFile> ConvertJsonAsync(List<ObjectInfo> chosen, KnownColumns known, CancellationToken ct)
    {
        using var folder = TaskFolder.Create();
        var joined = folder.File("joined");
        await using (var rows = File.Create(joined))
        {
            var names = known.Names.ToHashSet();
            foreach (var file in chosen)
            {
                if (await TryCopyRowsAsync(file, SampleBytes / chosen.Count, names, rows, ct)
                    || await TryCopyRowsAsync(file, MaxWholeFileBytes, names, rows, ct)) continue;
                throw RowFiles.Unreadable(file.Path, new FormatException("No JSON object ends in its first 64 MB. Save it as JSON Lines."));
            }
        }

        try
        {
            // Tasks check the known types, and their errors have the right file and line.
            var strings = ColumnsOf(known.Names, column => known.TypeOf(column) is { } type ? type with { Type = "VARCHAR" } : null);
            // The joined rows of a load may have both a column and its alias, and each folder may have other rules.
            var common = UntypedOptionsOf(chosen[0]) with { Encoding = null, Rules = null };
            if (target is not null) common = common with { Aliases = null };
            var footer = (await RowFiles.ConvertAsync(joined, $"{chosen[0].Path}.jsonl", common, strings, folder, ct)).Footer;
            if (target is null) return new DatasetFile(chosen[0], [], footer);
            var aliases = ColumnAliases.Parse(chosen.Select(file => OptionsOf(file).Aliases).Aggregate(ColumnAliases.Combine));
            var columns = footer.Columns.Select(column => column with { Name = aliases.NameOf(column.Name) });
            return new DatasetFile(chosen[0], [], footer with { Columns = [.. columns.DistinctBy(column => column.Name)] });
        }
        catch (DamagedFileException e) when (e.InnerException is { } cause)
        {
            throw new DamagedFileException(name, RowFileOptions.Respell(TextEncodings.MessageOf(cause)), cause);
        }
    }

    // False if no row ends within the bytes, as when one object wraps all rows.
    private async Task<bool> TryCopyRowsAsync(ObjectInfo file, long maxBytes, HashSet<string> names, FileStream rows, CancellationToken ct)
    {
        using var folder = TaskFolder.Create();
        var (local, isCut) = await DownloadAsync(file, maxBytes, folder, ct);
        var start = rows.Position;
        try
        {
            var (json, inner) = await Packed.OpenAsync(local, file.Path, folder, ct);
            var context = new ReadContext(UntypedOptionsOf(file), ColumnsOf(names, _ => null));
            using var reader = await JsonTable.OpenAsync(json, TableFile.IsJsonLines(inner), context, folder, ct);
            while (rows.Position - start < Math.Min(maxBytes, SampleBytes) && reader.Read()) await rows.WriteAsync(reader.Record, ct);
            names.UnionWith(reader.Names);
        }
        catch (Exception e) when (e is FormatException or InvalidDataException or DecoderFallbackException)
        {
            if (!isCut) throw RowFiles.Unreadable(file.Path, e);
        }

        _sampledBytes += Math.Min(file.Length, rows.Position - start);
        return !isCut || rows.Position > start;
    }

    private async Task<(string Local, bool IsCut)> DownloadAsync(ObjectInfo file, long maxBytes, TaskFolder folder, CancellationToken ct)
    {
        var local = folder.File("sample");
        var isCut = file.Length > maxBytes && !Packed.Is(file.Path, out _);
        await RowFiles.DownloadAsync(store, file.Path, file.ETag, isCut ? maxBytes : file.Length, local, ct);
        if (!isCut) return (local, false);
        var bytes = await PortableFile.ReadAllBytesAsync(local, ct);
        if (Packed.HasMagic(bytes)) return await DownloadAsync(file, file.Length, folder, ct);
        await File.WriteAllBytesAsync(local, bytes.AsMemory(0, EndOfLastRow(bytes, OptionsOf(file))), ct);
        return (local, true);
    }

    private int EndOfLastRow(byte[] bytes, TextOptions own)
    {
        if (_format == FileFormat.Avro) return AvroContainer.CompleteLength(bytes);
        var (end, isJson) = (0, _format == FileFormat.Json);
        var quoting = new CsvQuoting(own.Separator is { } only ? $"{only}" : CsvQuoting.CommonSeparators);
        for (var i = 0; i + 1 < bytes.Length; i++)
        {
            // Spaces, the zeros of UTF-16 and a byte order mark may precede an opening quote.
            var isByteOrderMark = i < 3 && bytes[i] > 0x7F;
            if (bytes[i] is not (0 or (byte)' ') && !isByteOrderMark) quoting.Advance((char)bytes[i]);
            var isEnd = isJson ? bytes[i] == '}' : bytes[i] is (byte)'\n' or (byte)'\r' && (!quoting.IsOpen || own.HasQuotes == false);
            // In UTF-16, a zero byte follows.
            if (isEnd) end = bytes[i + 1] == 0 && i % 2 == 0 ? i + 2 : i + 1;
        }

        return end;
    }
}
