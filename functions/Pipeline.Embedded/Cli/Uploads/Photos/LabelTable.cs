using Pipeline.Embedded.Cli.Rendering;
using Pipeline.Sql;
using Pipeline.Storage;
using DataFile = Pipeline.Embedded.Cli.Uploads.LocalDataset.DataFile;

namespace Pipeline.Embedded.Cli.Uploads;

/// <summary>A table file beside photos, one of whose columns names them.</summary>
/// <param name="File">The file.</param>
/// <param name="Columns">Its columns.</param>
/// <param name="Key">The position of the column that names the photos.</param>
/// <param name="Rows">Its rows, each with the photo that it names, which may be of any format.</param>
/// <param name="Hint">What was guessed or changed in reading the file; null for nothing.</param>
internal sealed record LabelTable(DataFile File, IReadOnlyList<ColumnSchema> Columns, int Key, IReadOnlyList<PhotoRow> Rows, string? Hint)
{
    // The rows are held in memory. A million labels take less than half of this.
    private const long MaxBytes = 128 << 20;

    /// <summary>Reads a table; null if it does not name the photos, or is no table, which its upload then reports.</summary>
    /// <exception cref="CliException">A value names several photos.</exception>
    public static async Task<LabelTable?> TryReadAsync(DataFile file, PhotoNames names, int photos)
    {
        if (file.Length > MaxBytes || await TryReadRowsAsync(file) is not var (columns, rows, hint)) return null;
        // Classes such as 0 and 1 may happen to be the names of photos, too.
        var (key, matched) = columns.Select((_, i) => (Key: i, Matched: CountPhotos(i)))
            .MaxBy(column => (column.Matched, columns[column.Key].Type == "VARCHAR"));
        if (matched == 0 || 2 * matched < Math.Min(photos, rows.Count)) return null;
        return new LabelTable(file, columns, key, rows.ConvertAll(row => new PhotoRow(PhotoOf(row[key]), row)), hint);

        int CountPhotos(int column) =>
            rows.Select(row => row[column]).Distinct().Count(value => names.Find(value, file).Count > 0);

        DataFile? PhotoOf(object? name) => names.Find(name, file) switch
        {
            [] => null,
            [var only] => only,
            var several => throw new CliException(CliFault.InvalidInput(
                Shown.Text($"'{name}' in {file.Path} may be any of {FileNames.Some(several.ConvertAll(photo => photo.Path))}."),
                "Write the photos' paths into that column. To read the table alone, name its file.")),
        };
    }

    /// <summary>Joins photos with their tables. A photo without a row keeps its own, and so does a row without a photo.</summary>
    /// <param name="photos">The photos, with the columns that their folders give.</param>
    /// <param name="tables">The tables.</param>
    /// <exception cref="CliException">Two tables describe one photo, or have a column in different types.</exception>
    public static PhotoTable Join(PhotoTable photos, IReadOnlyList<LabelTable> tables)
    {
        EnsureDisjoint(tables);
        var described = tables.SelectMany(table => table.Columns.Select((_, i) => table.Renamed(i)).OfType<ColumnSchema>())
            .GroupBy(column => column.Name, StringComparer.OrdinalIgnoreCase).Select(CommonColumn).ToList();
        // A single folder, such as 'images', is no class.
        var hasClasses = photos.Rows.Select(row => row.Values[photos.IndexOf(PhotoTable.Label)!.Value]).Distinct().Skip(1).Any();
        var ofFolders = photos.Columns.Where(column => column.Name != PhotoTable.Label || hasClasses)
            .ExceptBy(described.Select(column => column.Name), column => column.Name, StringComparer.OrdinalIgnoreCase).ToList();
        var own = photos.Rows.ToDictionary(row => row.Photo!);
        var joined = tables.SelectMany(table => table.Rows, (table, row) =>
            RowOf(row.Photo is null ? null : own.GetValueOrDefault(row.Photo), column => table.ValueOf(row, column))).ToList();
        var unnamed = photos.Rows.ExceptBy(joined.Select(row => row.Photo), row => row.Photo).Select(row => RowOf(row, _ => null));
        return new PhotoTable([.. ofFolders, .. described], [.. joined, .. unnamed]);

        PhotoRow RowOf(PhotoRow? photo, Func<ColumnSchema, object?> valueOf) => new(
            photo?.Photo, [.. ofFolders.Select(column => photo?.Values[photos.IndexOf(column.Name)!.Value]), .. described.Select(valueOf)]);
    }

    /// <summary>How the table was joined, and the rows for which there is no photo.</summary>
    public IEnumerable<string> Describe()
    {
        yield return $"joined the photos with {File.Path} by its column '{Columns[Key].Name}'. {Hint}".TrimEnd();
        var missing = Rows.Where(row => row.Photo is null).Select(row => $"{row.Values[Key]}").ToList();
        if (missing.Count > 0)
            yield return $"there is no photo for {Shown.Count(missing.Count, "row")} of {File.Path}: {FileNames.Some(missing)}.";
    }

    private static async Task<(List<ColumnSchema>, List<object?[]>, string?)?> TryReadRowsAsync(DataFile file)
    {
        try
        {
            using var folder = TaskFolder.Create();
            var name = TableFile.Is(file.Path) ? file.Path : DatasetFolders.DataName(file.Path);
            var (parquet, facts) = await TableFile.ConvertAsync(file.FullPath, name, TextOptions.None, folder, CancellationToken.None);
            var table = (await FooterReader.ReadAsync(parquet, name, CancellationToken.None)).Columns.ToTable("t", []);
            if (table.Columns.Count == 0 || table.Columns.Any(column => column.Type == "BLOB")) return null;
            var columns = table.Columns.Select(column => new ColumnSchema(column.Name, PhotoPacker.TypeFor(column.Type))).ToList();
            using var session = DuckDbSession.Rent();
            session.AddTable(table, [new ParquetFile(parquet)]);
            session.Confine();
            var list = string.Join(", ", columns.Select(column => $"CAST({SqlText.Name(column.Name)} AS {column.Type})"));
            var rows = await session.RunAsync($"SELECT {list} FROM t", reader =>
            {
                var read = new List<object?[]>();
                while (reader.Read()) read.Add([.. columns.Select((_, i) => reader.IsDBNull(i) ? null : reader.GetValue(i))]);
                return read;
            }, CancellationToken.None);
            return (columns, rows, facts.Hint);
        }
        catch (Exception e) when (e is StorageException or SqlException or SqlExecutionException)
        {
            return null;
        }
    }

    private static void EnsureDisjoint(IReadOnlyList<LabelTable> tables)
    {
        var byPhoto = tables
            .SelectMany(table => table.Rows.Select(row => row.Photo).OfType<DataFile>().Distinct(), (table, photo) => (table, photo))
            .GroupBy(one => one.photo.Path, one => one.table.File.Path);
        if (byPhoto.FirstOrDefault(files => files.Count() > 1) is not { } twice) return;
        throw new CliException(CliFault.InvalidInput(
            Shown.Text($"Several tables describe the photo '{twice.Key}': {FileNames.Some([.. twice])}."),
            "Keep one of them in the folder, or start the others' names with '.'. To read a table alone, name its file."));
    }

    private static ColumnSchema CommonColumn(IEnumerable<ColumnSchema> same) => same.DistinctBy(column => column.Type).ToList() switch
    {
        [var only] => only,
        var several when several.TrueForAll(column => column.Type is "BIGINT" or "DOUBLE") => several[0] with { Type = "DOUBLE" },
        var several => throw new CliException(CliFault.InvalidInput(
            Shown.Text($"The column '{several[0].Name}' is {several[0].Type} in one table of labels, and {several[1].Type} in another."),
            "Give it one type, or keep one of the tables in the folder.")),
    };

    // The photo's bytes and path take two names. Null for the key if it has one of them.
    private ColumnSchema? Renamed(int index)
    {
        var column = Columns[index];
        if (!SqlNames.Same(column.Name, PhotoTable.Image) && !SqlNames.Same(column.Name, PhotoTable.File)) return column;
        return index == Key ? null : column with { Name = $"{column.Name}_1" };
    }

    private object? ValueOf(PhotoRow row, ColumnSchema column)
    {
        var value = row.Values.Where((_, i) => Renamed(i) is { } own && SqlNames.Same(own.Name, column.Name)).FirstOrDefault();
        return column.Type == "DOUBLE" && value is long integer ? (double)integer : value;
    }
}
