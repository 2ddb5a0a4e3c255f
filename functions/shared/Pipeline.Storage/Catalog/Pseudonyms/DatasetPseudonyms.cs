using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>Which columns of a dataset are pseudonymised.</summary>
/// <param name="Columns">Their names.</param>
/// <param name="IsPending">Whether rows that came before may still have other values.</param>
internal sealed record PseudonymColumns(IReadOnlyList<string> Columns, bool IsPending = false);

/// <summary>Keeps which columns of datasets are pseudonymised, and replaces the values of files before anybody can read them.</summary>
public sealed class DatasetPseudonyms(IObjectStore store, PseudonymKeys keys, FooterReader footers)
{
    internal const string FileName = DatasetFolders.Pseudonyms;
    private const string Table = "file";

    /// <summary>Whether a file says which columns are pseudonymised: files that lie beside it count only once they have joined the dataset.</summary>
    internal static bool IsSetting(string path) => path.EndsWith($"/{FileName}", StringComparison.Ordinal) && path.IndexOf('/', StringComparison.Ordinal) == path.Length - FileName.Length - 1;

    /// <summary>The pseudonymised columns of a dataset; none where it has none.</summary>
    internal Task<PseudonymColumns> FindAsync(string dataset, CancellationToken ct) => FindAsync(store, dataset, ct);

    /// <inheritdoc cref="FindAsync(string, CancellationToken)"/>
    internal static async Task<PseudonymColumns> FindAsync(IObjectStore store, string dataset, CancellationToken ct)
    {
        ObjectName.CheckSegment(dataset);
        return (await store.FindJsonAsync<PseudonymColumns>(DatasetFolders.Container, PathOf(dataset), null, ct))?.Value ?? new PseudonymColumns([]);
    }

    /// <summary>The datasets that have some.</summary>
    internal async Task<IReadOnlyList<string>> ListAsync(CancellationToken ct)
    {
        var names = (await store.ListFoldersAsync(DatasetFolders.Container, "", ct)).FindAll(ObjectName.IsSegment);
        var settings = await Concurrent.SelectAsync(names, name => store.FindAsync(DatasetFolders.Container, PathOf(name), ct), ct);
        return [.. names.Where((_, i) => settings[i] is not null)];
    }

    /// <summary>Keeps the columns; none ends it for rows that come from now on.</summary>
    internal async Task KeepAsync(string dataset, PseudonymColumns wanted, CancellationToken ct)
    {
        if (wanted.Columns.Count == 0) await store.DeleteAsync(DatasetFolders.Container, PathOf(dataset), ct);
        else await store.WriteJsonAsync(DatasetFolders.Container, PathOf(dataset), wanted, null, ct);
    }

    /// <summary>Whether all values of the columns are pseudonyms of the last generation, as far as a footer tells. Columns that a file lacks have none.</summary>
    internal async Task<bool> IsDoneAsync(ParquetFooter footer, IReadOnlyList<string> columns, CancellationToken ct)
    {
        var prefix = PseudonymText.PrefixOf((await keys.GetAsync(ct)).Last);
        return footer.Columns.Index().Where(c => columns.Contains(c.Item.Name, StringComparer.OrdinalIgnoreCase)).All(c => c.Item.Type == "VARCHAR" && footer.RowGroups.All(g =>
            g.Chunks[c.Index].Statistics is var found && (g.Rows == 0 || found.NullCount == g.Rows
                || (found.Min?.StartsWith(prefix, StringComparison.Ordinal) == true && found.Max?.StartsWith(prefix, StringComparison.Ordinal) == true))));
    }

    /// <summary>Those of the columns whose values are pseudonyms, of whatever generation.</summary>
    internal static IReadOnlyList<string> HiddenIn(ParquetFooter footer, IReadOnlyList<string> columns) =>
        [.. footer.Columns.Index().Where(c => columns.Contains(c.Item.Name, StringComparer.OrdinalIgnoreCase) && footer.RowGroups.Any(g => PseudonymText.Is(g.Chunks[c.Index].Statistics.Min))).Select(c => c.Item.Name)];

    /// <summary>Replaces the values of a local Parquet file.</summary>
    /// <param name="file">The file.</param>
    /// <param name="name">What errors call it.</param>
    /// <param name="columns">The columns, all of which it must have.</param>
    /// <param name="folder">Where the new file goes.</param>
    /// <param name="ct">Stops the work.</param>
    /// <returns>The new file.</returns>
    /// <exception cref="SchemaMismatchException">A column is missing, or its values have no text.</exception>
    internal async Task<string> ReplaceAsync(string file, string name, IReadOnlyList<string> columns, TaskFolder folder, CancellationToken ct)
    {
        var known = (await FooterReader.ReadAsync(file, name, ct)).Columns;
        foreach (var column in columns) Check(column, name, known);
        var ring = await keys.GetAsync(ct);
        return await RewriteAsync(file, known, columns, ring, text => ring.Of(PseudonymText.OfText(text)), folder, ct);
    }

    /// <summary>Replaces the values of a file in the store that nobody reads yet. Those that are pseudonyms stay.</summary>
    /// <param name="file">The file.</param>
    /// <param name="target">Where the new one goes, which may be the same place.</param>
    /// <param name="columns">The columns, some of which it may lack.</param>
    /// <param name="ct">Stops the work.</param>
    internal async Task<ObjectInfo> ReplaceAsync(ObjectInfo file, string target, IReadOnlyList<string> columns, CancellationToken ct)
    {
        using var folder = TaskFolder.Create();
        var local = await store.DownloadAsync(file.Container, file.Path, folder.File("original.parquet"), ct);
        var known = (await FooterReader.ReadAsync(local, file.Path, ct)).Columns;
        var there = columns.Where(c => known.Any(k => SqlNames.Same(k.Name, c))).ToList();
        await using var replaced = PortableFile.OpenRead(await ReplaceAsync(local, file.Path, there, folder, ct));
        return await store.WriteAsync(file.Container, target, replaced, WriteCondition.None, ct);
    }

    /// <summary>Pseudonymises a delivered file, which must have all the columns. The new footer identifies the original.</summary>
    internal async Task<ObjectInfo> ReplaceDeliveryAsync(
        ObjectInfo file, string target, IReadOnlyList<string> columns, CancellationToken ct)
    {
        using var folder = TaskFolder.Create();
        var local = await store.DownloadAsync(file.Container, file.Path, folder.File("original.parquet"), ct);
        var parquet = await ReplaceAsync(local, file.Path, columns, folder, ct);
        var findings = DatasetUploads.IsRenamed(file.Path)
            ? UploadFindings.Of(await FooterReader.ReadAsync(local, file.Path, ct)) : FileFindings.None;
        var hash = await KeyAsync(findings.Hash ?? (await ContentHash.OfFileAsync(local, file.Path, ct)).Hash!, ct);
        await UploadFindings.WriteAsync(findings.WithKeyedHash(hash), parquet, ct);
        await using var replaced = PortableFile.OpenRead(parquet);
        return await store.WriteAsync(file.Container, target, replaced, WriteCondition.None, ct);
    }

    /// <inheritdoc cref="ContentHash.Keyed"/>
    internal async Task<string> KeyAsync(string hash, CancellationToken ct) => ContentHash.Keyed(await keys.GetAsync(ct), hash);

    /// <summary>The records of files behind a connection, as a pseudonymised table stores them.</summary>
    internal async Task<List<FileRecord>> ConcealAsync(IEnumerable<FileRecord> records, CancellationToken ct)
    {
        var ring = await keys.GetAsync(ct);
        return [.. records.Select(record => record.WithoutPath(ring))];
    }

    /// <summary>Replaces the values of files that a commit is about to add, in their places.</summary>
    internal async Task<TableChange> ReplaceAsync(RelationCatalog relations, string dataset, TableChange change, CancellationToken ct)
    {
        if (change.Added.Count == 0 || await relations.FindPseudonymsAsync(dataset, ct) is not { Columns: { Count: > 0 } columns })
            return change;
        if (change.PartitionBy?.FirstOrDefault(p => columns.Contains(p, StringComparer.OrdinalIgnoreCase)) is { } partition)
            throw new IncompatibleColumnsException($"Cannot partition dataset '{dataset}' by the pseudonymised column '{partition}': "
                + "folder names would expose its values. Partition by another column.");
        var added = change.Added.ToList();
        for (var i = 0; i < added.Count; i++)
        {
            var path = DeltaPath.ToObject(dataset, added[i].Path);
            if (await store.FindAsync(DatasetFolders.Container, path, ct) is not { } file) continue; // Whoever reads it says so.
            if (!await IsDoneAsync(await footers.ReadAsync(file, ct), columns, ct)) file = await ReplaceAsync(file, path, columns, ct);
            if (file.Length == added[i].Size) continue;
            var described = DeltaFiles.Describe(dataset, file, await footers.ReadAsync(file, ct), []);
            added[i] = added[i] with
            {
                Size = described.Size,
                ModificationTime = described.ModificationTime,
                Stats = described.Stats,
                Footer = described.Footer,
            };
        }

        return change with { Added = added, Columns = change.Columns is { } all ? AsText(all, columns) : null };
    }

    /// <summary>The columns once some of them are pseudonymised.</summary>
    internal static IReadOnlyList<ColumnSchema> AsText(IReadOnlyList<ColumnSchema> all, IReadOnlyList<string> columns) =>
        [.. all.Select(c => columns.Contains(c.Name, StringComparer.OrdinalIgnoreCase) ? c with { Type = "VARCHAR" } : c)];

    /// <summary>Checks a job's or stream's output like an upload: under another name, a column would keep its real values.</summary>
    /// <exception cref="SchemaMismatchException">A pseudonymised column is missing, or cannot be pseudonymised.</exception>
    internal static async Task CheckOutputAsync(
        IObjectStore store, string dataset, IEnumerable<ColumnSchema> output, CancellationToken ct) =>
        CheckOutput(await FindAsync(store, dataset, ct), dataset, output);

    /// <inheritdoc cref="CheckOutputAsync"/>
    internal static void CheckOutput(PseudonymColumns pseudonyms, string dataset, IEnumerable<ColumnSchema> output)
    {
        var known = output.Select(column => new DatasetColumn(column.Name, column.Type, true)).ToList();
        foreach (var column in pseudonyms.Columns) Check(column, $"the output for {dataset}", known);
    }

    /// <summary>Makes sure that a file or dataset has a column whose values can become pseudonyms.</summary>
    internal static void Check(string column, string name, IReadOnlyList<DatasetColumn> known)
    {
        if (known.FirstOrDefault(c => SqlNames.Same(c.Name, column)) is not { } found)
            throw new SchemaMismatchException($"'{name}' has no column '{column}' to pseudonymise.{NearestName.Hint(column, known.Select(c => c.Name))} Rename the column, or change which columns are pseudonymised.");
        if (TextOf(found.Type, "") is null)
            throw new SchemaMismatchException($"Column '{found.Name}' of '{name}' is {found.Type}. Only strings, numbers, dates, times, booleans and UUIDs can be pseudonymised: split it into separate columns.");
    }

    /// <summary>Writes a local file again, with pseudonyms in some columns. Strings are replaced by <paramref name="ofString"/>.</summary>
    internal static async Task<string> RewriteAsync(
        string file, IReadOnlyList<DatasetColumn> known, IReadOnlyList<string> columns, PseudonymRing ring, Func<string, string> ofString,
        TaskFolder folder, CancellationToken ct)
    {
        var target = folder.File("pseudonyms.parquet");
        var schema = known.ToTable(Table, []);
        using var session = DuckDbSession.Open(new DuckDbSessionOptions { TempDirectory = folder.Path });
        session.AddFunction("pseudonym_of_text", ofString);
        session.AddFunction("pseudonym_of_time", text => ring.Of(PseudonymText.OfTime(text)));
        session.AddFunction("pseudonym_of_number", text => ring.Of(PseudonymText.OfNumber(text)));
        session.AddTable(schema, [new ParquetFile(file)]);
        session.Confine(target);
        var select = schema.Columns.Select(c => columns.Contains(c.Name, StringComparer.OrdinalIgnoreCase) ? TextOf(c.Type, SqlText.Name(c.Name)) : SqlText.Name(c.Name));
        await session.WriteAsync($"SELECT {string.Join(", ", select)} FROM {Table}", DeltaTypes.StoredColumns(AsText(schema.Columns, columns)), target, "zstd", [], ct);
        return target;
    }

    // Null where values have no one text.
    private static string? TextOf(string type, string value) => DuckDbType.Parse(type).Name switch
    {
        "VARCHAR" or "ENUM" or "UUID" or "BOOLEAN" or "DATE" or "TIME" => $"pseudonym_of_text(CAST({value} AS VARCHAR))",
        "TINYINT" or "SMALLINT" or "INTEGER" or "BIGINT" or "HUGEINT" or "UTINYINT" or "USMALLINT" or "UINTEGER" or "UBIGINT" or "UHUGEINT" or "DECIMAL" or "FLOAT" or "DOUBLE" =>
            $"pseudonym_of_number(CAST({value} AS VARCHAR))",
        var time when time.StartsWith("TIMESTAMP", StringComparison.Ordinal) => $"pseudonym_of_time(CAST(make_timestamp(epoch_us({value})) AS VARCHAR))",
        _ => null,
    };

    internal static string PathOf(string dataset) => $"{dataset}/{FileName}";
}
