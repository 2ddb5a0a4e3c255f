using System.Data.Common;
using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text;
using Pipeline.Storage;

namespace Pipeline.Grid.Applications.Modules;

/// <summary>A work unit's input, and what its files are called.</summary>
/// <param name="Content">The bytes.</param>
/// <param name="FileName">The name under which the module can open its input.</param>
/// <param name="UnitSuffix">The end of the unit's name.</param>
internal readonly record struct NamedInput(UnitInput Content, string FileName, string UnitSuffix = "");

/// <summary>Cuts a job's range, file, dataset or folder into the inputs of work units.</summary>
internal sealed class ModuleInputs(GridSource source, ModuleParameters parameters, IObjectStore store)
{
    // The units of a dataset's file are in memory together.
    private const long MaxFileBytes = 512 << 20;

    private RecordOptions Records => parameters.Records;

    /// <summary>The name under which the module can open the mates, beside its input.</summary>
    public string MatesName => NameOf(Records.Mates!) is var name && name == NameOf(source.File!) ? $"mates-{name}" : name;

    /// <summary>The object that a path in the spec stands for.</summary>
    /// <exception cref="InvalidDataException">There is none.</exception>
    public static async Task<ObjectInfo> FindAsync(IObjectStore store, string path, CancellationToken ct) =>
        await AsIsFiles.FindAsync(store, path, ct) ?? throw new InvalidDataException(NoFile(path));

    /// <summary>Says that a file is missing, and how to upload the file.</summary>
    public static string NoFile(string path) => $"There is no file '{path}' in the container '{DatasetFolders.Container}'. "
        + (DatasetFolders.IsFileByName(path) ? "Upload it first." : "Upload it first, with --raw.");

    /// <exception cref="InvalidDataException">The input is missing, too large, or not in its format.</exception>
    public IAsyncEnumerable<NamedInput> ReadAsync(CancellationToken ct)
    {
        if (parameters.Folder is { } folder)
            return FolderAsync(folder, ct);
        if (parameters.Range is { } range)
            return range.Units().Select(unit => Named(RangeLine(unit.First, unit.Last), "range.txt")).ToAsyncEnumerable();
        if (source.File is not { } file)
            return RowsAsync(source.Dataset!, ct).Select(rows => Named(rows, "rows.tsv"));
        var inputs = Records.Format == RecordOptions.WholeFile ? WholeAsync(file, ct) : CutAsync(file, ct);
        return inputs.Select(input => new NamedInput(input, NameOf(file)));
    }

    private static NamedInput Named(byte[] input, string name) => new(new UnitInput(input, []), name);

    private static byte[] RangeLine(long first, long last) =>
        Encoding.ASCII.GetBytes(string.Create(CultureInfo.InvariantCulture, $"{first} {last}\n"));

    // A file that is cut is also decompressed.
    private string NameOf(string path)
    {
        var name = ModuleFiles.NameOf(AsIsFiles.PlainPath(path));
        return Records.Format != RecordOptions.WholeFile && RecordOptions.WithoutGzip(name) is { Length: > 0 } plain ? plain : name;
    }

    // A unit's name ends in its file's path, so that the rows of the result say where they come from.
    private async IAsyncEnumerable<NamedInput> FolderAsync(string folder, [EnumeratorCancellation] CancellationToken ct)
    {
        HashSet<string> excluded =
        [
            parameters.Module, .. (parameters.Files?.Shared ?? []).Select(AsIsFiles.PlainPath),
            .. parameters.Exclude.Select(name => AsIsFiles.PlainPath($"{folder}/{name}")),
        ];
        var files = AsIsFiles.Distinct(await store.ListAsync(DatasetFolders.Container, folder + "/", ct)
            .Where(file => !DatasetFolders.IsHiddenFile(file.Path) && !excluded.Contains(AsIsFiles.PlainPath(file.Path)))
            .ToListAsync(ct)).ToList();
        if (files.Count == 0)
            throw new InvalidDataException($"There are no files in the folder '{folder}' of '{DatasetFolders.Container}'. Upload them.");
        if (files.Exists(file => ModuleFiles.IsOfTable(file.Path)))
            throw new InvalidDataException($"The folder '{folder}' holds a table. Use 'input.dataset', or a folder of other files.");
        if (files.Find(file => file.Length > RecordReader.MaxBytes) is { } large)
            throw TooLarge(large.Path, large.Length, "Split it.");
        foreach (var file in files)
        {
            var path = AsIsFiles.PlainPath(file.Path);
            var suffix = string.Concat(path[(folder.Length + 1)..].TakeLast(100).Select(c => char.IsAsciiLetterOrDigit(c) ? c : '_'));
            var content = await store.ReadAllAsync(DatasetFolders.Container, file.Path, ct);
            yield return Named(content, ModuleFiles.NameOf(path)) with { UnitSuffix = "-" + suffix };
        }
    }

    private async IAsyncEnumerable<UnitInput> WholeAsync(string file, [EnumeratorCancellation] CancellationToken ct)
    {
        var first = await FindAsync(store, file, ct);
        var second = Records.Mates is null ? null : await FindAsync(store, Records.Mates, ct);
        if (first.Length + (second?.Length ?? 0) is > RecordReader.MaxBytes and var length)
            throw TooLarge(file, length, "Split it with 'records'.");
        yield return new UnitInput(
            await store.ReadAllAsync(DatasetFolders.Container, first.Path, ct),
            second is null ? [] : await store.ReadAllAsync(DatasetFolders.Container, second.Path, ct));
    }

    private static InvalidDataException TooLarge(string path, long length, string advice) => new(
        $"'{AsIsFiles.PlainPath(path)}' is {ByteSize.Format(length)}; "
        + $"the work unit limit is {ByteSize.Format(RecordReader.MaxBytes)}. {advice}");

    private async IAsyncEnumerable<UnitInput> CutAsync(string file, [EnumeratorCancellation] CancellationToken ct)
    {
        var cutter = new RecordCutter(file, Records, interleaves: !parameters.HasMatesFile);
        var pairs = Records.Mates is { } mates
            ? PairsAsync(file, mates, ct) : RecordsAsync(file, ct).Select(one => new RecordPair(one, []));
        await foreach (var pair in pairs)
        {
            if (cutter.Add(pair) is { } unit)
                yield return unit;
        }
        if (cutter.End() is { } last)
            yield return last;
    }

    private async IAsyncEnumerable<RecordPair> PairsAsync(string file, string mates, [EnumeratorCancellation] CancellationToken ct)
    {
        await using var second = RecordsAsync(mates, ct).GetAsyncEnumerator(ct);
        var count = 0L;
        await foreach (var record in RecordsAsync(file, ct))
        {
            if (!await second.MoveNextAsync())
                throw Unequal(mates, file);
            count++;
            if (Records.HasNames && !ReadNames.AreMates(record, second.Current))
            {
                throw new InvalidDataException($"Record {count} is '{ReadNames.Show(record)}' in '{file}', but "
                    + $"'{ReadNames.Show(second.Current)}' in '{mates}'. Mates must have one name, and be in one order in both files.");
            }
            yield return new RecordPair(record, second.Current);
        }
        if (await second.MoveNextAsync())
            throw Unequal(file, mates);

        InvalidDataException Unequal(string shorter, string longer) =>
            new($"'{shorter}' ends after {count} records, but '{longer}' has more. Each record needs a mate.");
    }

    private async IAsyncEnumerable<byte[]> RecordsAsync(string file, [EnumeratorCancellation] CancellationToken ct)
    {
        await using var content = await store.OpenReadAsync(DatasetFolders.Container, (await FindAsync(store, file, ct)).Path, ct);
        await foreach (var record in RecordReader.ReadAsync(content, file, RecordFormat.Of(Records, file), ct))
            yield return record;
    }

    private async IAsyncEnumerable<byte[]> RowsAsync(string dataset, [EnumeratorCancellation] CancellationToken ct)
    {
        var columns = parameters.InputColumns.Select(column => (column, "VARCHAR")).ToList();
        await foreach (var units in DatasetRows.ReadAsync(store, dataset, columns, (rows, path) => CutRows(rows, path, columns.Count), ct))
        {
            foreach (var unit in units)
                yield return unit;
        }
    }

    private List<byte[]> CutRows(DbDataReader reader, string path, int columns)
    {
        var (units, text, rows, total) = (new List<byte[]>(), new MemoryStream(), 0, 0L);
        while (reader.Read())
        {
            text.Write(RowText.Line(Enumerable.Range(0, columns).Select(i => reader.IsDBNull(i) ? null : reader.GetString(i))));
            if (++rows == Records.PerUnit || text.Length > RecordCutter.FullBytes)
                Close();
            if (total > MaxFileBytes)
                throw new InvalidDataException(
                    $"{path} has more than {ByteSize.Format(MaxFileBytes)} in these columns. Split it into more files.");
        }
        if (text.Length > 0)
            Close();
        return units;

        void Close()
        {
            units.Add(text.ToArray());
            text.SetLength(0);
            total += units[^1].Length;
            rows = 0;
        }
    }
}
