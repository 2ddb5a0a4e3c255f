using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>
/// Finds the files that ON_ERROR = SKIP_FILE leaves out, by reading each as the load would. This precedes the plan, whose list of files
/// is what the commit records.
/// </summary>
internal sealed class FileValidator(DatasetCatalog datasets, LoadSchema schema, LoadTarget target, DeltaSnapshot? log)
{
    private const int ParallelFiles = 2;
    private const int MaxReasons = 5;
    private const int MaxNames = 50;

    // Their rules apply to the pseudonyms, which only the commit has.
    private readonly HashSet<string> _pseudonymised =
        target.Known.Names.Where(column => target.Known.TypeOf(column) is null).ToHashSet(StringComparer.OrdinalIgnoreCase);

    /// <summary>Whether an error is the fault of a file, and not of the storage.</summary>
    public static bool IsOfFile(StorageException e) => e is { IsTransient: false, IsUnavailable: false } and not DataPolicyException;

    /// <summary>The bad ones of some files, each with its reason.</summary>
    /// <exception cref="StorageException">The storage has failed, which is not the fault of a file.</exception>
    public async Task<Dictionary<ObjectInfo, string>> FindBadAsync(IReadOnlyList<ObjectInfo> files, CancellationToken ct)
    {
        var defaults = await schema.DefaultsAsync(ct);
        var reasons = new string?[files.Count];
        var options = new ParallelOptions { MaxDegreeOfParallelism = ParallelFiles, CancellationToken = ct };
        await Parallel.ForAsync(0, files.Count, options, async (i, token) => reasons[i] = await FindErrorAsync(files[i], defaults, token));
        return files.Zip(reasons).Where(file => file.Second is not null).ToDictionary(file => file.First, file => file.Second!);
    }

    /// <summary>The warnings for bad files, the newest first. A job has only a few warnings, so the last one has just names.</summary>
    public IEnumerable<string> Describe(Dictionary<ObjectInfo, string> bad)
    {
        var files = bad.OrderByDescending(file => file.Key.LastModified)
            .Select(file => (Name: $"'{ConnectedStore.FileOf(file.Key.Path)}'", Reason: file.Value)).ToList();
        // A reason may quote a value, and stays with the job.
        var explained = _pseudonymised.Count > 0 ? 0 : MaxReasons;
        foreach (var (name, reason) in files.Take(explained))
            yield return ReadWarnings.ForFile($"Skipped {name} until it is corrected", [reason])![0];
        if (files.Skip(explained).Select(file => file.Name).ToList() is not { Count: > 0 } rest) yield break;
        yield return $"Skipped {ReadReport.Plural(rest.Count, "bad file")}: {string.Join(", ", rest.Take(MaxNames))}"
            + $"{(rest.Count > MaxNames ? ", …" : "")}. For the reason, load one by its name, without ON_ERROR.";
    }

    private async Task<string?> FindErrorAsync(ObjectInfo file, Dictionary<string, string> defaults, CancellationToken ct)
    {
        try
        {
            var rows = await schema.DescribeAsync([file], ct);
            var own = (await datasets.LoadAsync(rows.Files, ct))[0];
            // One row group at a time, since the file may be larger than the disk.
            for (var group = 0; group < own.Footer.RowGroups.Count; group++)
            {
                if (await FindErrorAsync(rows.Table("t"), own, group, defaults, ct) is { } error) return error;
            }

            return null;
        }
        catch (DamagedFileException e) when (e.InnerException is { } cause)
        {
            return RowFileOptions.Respell(cause.Message);
        }
        catch (StorageException e) when (IsOfFile(e))
        {
            return e.Message;
        }
    }

    private async Task<string?> FindErrorAsync(
        TableSchema table, DatasetFile file, int group, Dictionary<string, string> defaults, CancellationToken ct)
    {
        using var folder = TaskFolder.Create();
        var stored = table.Columns.Where(column => !table.PartitionColumns.Contains(column.Name)).ToList();
        var fetcher = new ParquetFetcher(datasets.Store, datasets.Footers);
        var local = await fetcher.FetchAsync(file.Slice(stored) with { RowGroups = [group] }, folder, ct);
        using var session = DuckDbSession.Rent(new DuckDbSessionOptions { TempDirectory = folder.Path });
        try
        {
            session.AddTable(table, [LoadSchema.WithDefaults(local.ToFile(table.PartitionColumns, file.Partition), stored, defaults)]);
            session.Confine();
            // The hashes make DuckDB decode and cast every value.
            var sql = $"SELECT min({await ViolationAsync(ct)}), max(hash(COLUMNS(*))) FROM ({InsertedRows(table, defaults)})";
            return await session.RunAsync(sql, reader => reader.Read() && !reader.IsDBNull(0) ? reader.GetString(0) : null, ct);
        }
        catch (Exception e) when (e is SqlException or SqlExecutionException)
        {
            // The file is local by now, and DuckDB reports some corrupt pages as I/O errors.
            return e.Message.Replace(local.Path, Path.GetFileName(file.Object.Path), StringComparison.Ordinal);
        }
    }

    private string InsertedRows(TableSchema file, Dictionary<string, string> defaults)
    {
        var columns = target.Columns.ToTable("t", []).Columns.UnionBy(file.Columns, own => own.Name, StringComparer.OrdinalIgnoreCase);
        return $"SELECT {string.Join(", ", columns.Select(column => $"{ValueOf(column)} AS {SqlText.Name(column.Name)}"))} FROM t";

        string ValueOf(ColumnSchema column) => file.Columns.FirstOrDefault(own => SqlNames.Same(own.Name, column.Name)) is { } given
            ? LosslessCast.Of(SqlText.Name(given.Name), given.Type, column)
            : defaults.GetValueOrDefault(column.Name, $"CAST(NULL AS {column.Type})");
    }

    // The SQL of the first rule that a row breaks, as a sentence.
    private async Task<string> ViolationAsync(CancellationToken ct)
    {
        var cases = (log?.Columns ?? []).SelectMany(ColumnRules.Of)
            .Where(rule => rule.IsNotNull || !_pseudonymised.Contains(rule.Column.Name))
            .Select(rule => When(rule.Violation, $"In column '{rule.Column.Name}', a row has {rule.Problem}.")).ToList();
        foreach (var check in TableConstraints.Of(log).Checks.Where(own => !_pseudonymised.Overlaps(own.Columns)))
        {
            await StoredExpression.ParseAsync(check.Condition, ct);
            cases.Add(When($"NOT ({check.Condition})", $"A row violates the constraint '{check.Name}', {check.ToSql()}."));
        }

        return cases.Count == 0 ? "CAST(NULL AS VARCHAR)" : $"CASE {string.Join(' ', cases)} END";

        static string When(string condition, string message) => $"WHEN {condition} THEN {SqlText.Literal(message)}";
    }
}
