using Microsoft.Azure.Functions.Worker;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Uploads;

/// <summary>The tasks of an import.</summary>
public sealed class ImportActivities(
    IObjectStore store, JobSpecs specs, JobPlans plans, ImportReceipts receipts, TableCommitter tables, DatasetCatalog catalog, FooterReader footers, UploadManifests manifests, DatasetPseudonyms pseudonyms, TimeProvider time)
{
    // A part that takes a few seconds: what is lost with a host is little, and progress is seen.
    internal const long PartBytes = 128L << 20;

    // The last row of a part may be this much longer.
    private const int Slack = BlockHash.BlockBytes;

    /// <summary>Finds the files that wait, and divides the large ones.</summary>
    [Function(nameof(PlanImport))]
    public async Task<ImportShape> PlanImport([ActivityTrigger] JobRun run, CancellationToken cancellationToken)
    {
        await JobCancellation.ForgetAsync(store, run.JobId, run.StartedAt, cancellationToken);
        return await JobTask.GuardAsync(
            store, time, run.JobId, "plan", token => PlanAsync(run with { StartedAt = null }, token), JobFaults.Describe, error => new ImportShape([], error), cancellationToken);
    }

    /// <summary>Makes Parquet of a part of a file, or of all of it.</summary>
    [Function(nameof(ReadImport))]
    public async Task<ImportReport> ReadImport([ActivityTrigger] ImportPart part, CancellationToken cancellationToken)
    {
        var plan = await plans.ReadAsync<ImportPlan>(new JobRun(part.JobId, part.Run), cancellationToken);
        var file = plan.Files[part.File];
        var batch = plan.IsOfCopies ? new CopiedBatch(plan, catalog, tables, receipts) : null;
        var report = await JobTask.GuardAsync(store, time, part.JobId, file.Path,
            token => batch?.ReadAsync(file, () => AttemptAsync(token), token) ?? AttemptAsync(token),
            JobFaults.Describe, error => new ImportReport(Error: error), cancellationToken);
        if (report.Error is { IsCancellation: false } error && batch is null) await RejectAsync(plan, file, error, cancellationToken);
        return report;

        Task<ImportReport> AttemptAsync(CancellationToken ct) =>
            ImportAttempts.Shared.RunAsync(store, part, file.Path, () => ReadAsync(plan, file, part, ct), ct);
    }

    /// <summary>Lets all that was read join the dataset at once.</summary>
    [Function(nameof(CommitImport))]
    public async Task<ImportOutcome> CommitImport([ActivityTrigger] ImportCommit commit, CancellationToken cancellationToken)
    {
        var plan = await plans.ReadAsync<ImportPlan>(new JobRun(commit.JobId, commit.Run), cancellationToken);
        var outcome = await JobTask.GuardAsync(
            store, time, commit.JobId, "commit", new ImportCommitter(plan, commit, catalog, tables, receipts, manifests).RunAsync,
            JobFaults.Describe, error => new ImportOutcome([], [], Error: error), cancellationToken);
        if (outcome.Error is not { IsCancellation: false } refused || plan.IsOfCopies) return outcome;
        await ImportRemains.RemovePartsAsync(
            store, await tables.FindLogAsync(plan.Dataset, cancellationToken), plan.Dataset, [commit.Run], cancellationToken);
        foreach (var file in plan.Files) await RejectAsync(plan, file, refused, cancellationToken);
        return outcome;
    }

    // A rejected file must not block the next upload, and its real values must not stay.
    private async Task RejectAsync(ImportPlan plan, ImportFile file, JobError error, CancellationToken ct)
    {
        await ImportCommitter.RemoveOriginalAsync(store, pseudonyms, plan.Dataset, file, ct);
        await receipts.CloseAsync(file.Path, new ImportedFile(file.ETag, error.Message) { Revision = plan.Revision }, ct);
    }

    private async Task<ImportShape> PlanAsync(JobRun run, CancellationToken cancellationToken)
    {
        var (dataset, replace, batch) = ImportJobKind.Read(await specs.ReadAsync(run.JobId, cancellationToken));
        var table = await FindTableAsync(dataset, replace, isOfCopies: batch is not null, cancellationToken);
        var files = new List<ImportFile>();
        var options = LoadOptions.Of(table);
        var waiting = (await receipts.FindAsync(dataset, cancellationToken))
            .Where(one => batch is null || (one.Note.Job == batch && one.Note.Started == one.File.ETag))
            .Where(one => !one.Note.IsCopy || !options.Ignores(one.File.Path)).ToList();
        // Only a file that may be divided is opened here.
        var hidden = waiting.Exists(one => one.File.Length > PartBytes)
            ? (await pseudonyms.FindAsync(dataset, cancellationToken)).Columns : [];
        var known = await ColumnsOfAsync(table, replace, hidden, cancellationToken);
        foreach (var (file, note) in waiting)
        {
            var divided = await DivideAsync(file, options.Complete(note.Options, file.Path), known, cancellationToken);
            files.Add(note.Terms is null ? divided : divided with { Terms = note.Terms, OwnOptions = note.Options });
        }

        var isOfCopies = batch is not null || (!replace && waiting.Count > 0 && waiting.TrueForAll(one => one.Note.IsCopy));
        var plan = new ImportPlan(dataset, replace, files)
        {
            IsOfCopies = isOfCopies,
            HasTable = table is not null,
            Revision = LoadOptions.RevisionOf(table),
        };
        plan = await plans.WriteAsync(run, plan, cancellationToken);
        return plan is { Files.Count: 0, IsOfCopies: false }
            ? new ImportShape([], new JobError($"Dataset '{dataset}' has no files to import.", "plan"))
            : new ImportShape([.. plan.Files.Select(f => f.Parts)]);
    }

    // A plain folder becomes a table, unless the import replaces the folder.
    private async Task<DeltaSnapshot?> FindTableAsync(string dataset, bool replaces, bool isOfCopies, CancellationToken ct)
    {
        if (replaces) return await tables.FindLogAsync(dataset, ct);
        try
        {
            return await tables.FindAsync(dataset, ct);
        }
        catch (Exception e) when (isOfCopies && Bisection.IsRejection(e))
        {
            // A bad Parquet file has arrived in the plain folder since this batch began.
            await new ArrivalLoader(catalog, tables, receipts).AdoptAsync(dataset, ct);
            return await tables.FindAsync(dataset, ct);
        }
    }

    private Task<KnownColumns> ColumnsOfAsync(DeltaSnapshot? table, bool replaces, IReadOnlyList<string> hidden, CancellationToken ct) =>
        DatasetTypes.ColumnsOfAsync(catalog, table is { HasSchema: true } ? DatasetCatalog.SnapshotOf(table) : null, replaces, hidden, ct);

    private async Task<ImportFile> DivideAsync(ObjectInfo file, TextOptions options, KnownColumns known, CancellationToken ct)
    {
        var whole = new ImportFile(file.Path, file.ETag, file.Length, options, null, 0, 1);
        if (file.Length > PartBytes && LineTable.IsSplittable(file.Path, options))
            return whole with { Parts = (int)((file.Length + PartBytes - 1) / PartBytes) };
        if (file.Length <= PartBytes || !TableFile.IsPlainText(TxtFiles.AsTable(file.Path))) return whole;
        if (await TryWithAsync(known, options, ct) is not { } columns) return whole;
        var context = new ReadContext(options, columns) { Name = file.Path };
        var layout = await PlainText.GuessAsync(
            (offset, buffer) => store.ReadRangeAsync(file.Container, file.Path, offset, buffer, file.ETag, ct), file.Length, context, ct);
        if (layout is null) return whole;
        var head = new byte[Slack];
        var length = await store.ReadRangeAsync(file.Container, file.Path, 0, head, file.ETag, ct);
        var first = 0;
        for (var line = 1; line < layout.Dialect.FirstLine; line++) first += head.AsSpan(first, length - first).IndexOf((byte)'\n') + 1;
        return whole with
        {
            Layout = layout,
            FirstRow = first,
            Parts = (int)((file.Length + PartBytes - 1) / PartBytes),
            Warnings = ReadWarnings.ForFile(file.Path, context.Report.Warnings),
            Choices = context.Report.Layout.Count > 0 ? context.Report.Layout : null,
        };
    }

    // The task that reads the whole file reports a wrong type, and closes the file's receipt.
    private static async Task<KnownColumns?> TryWithAsync(KnownColumns known, TextOptions options, CancellationToken ct)
    {
        try
        {
            return await known.WithAsync(options, ct);
        }
        catch (FormatException)
        {
            return null;
        }
    }

    private async Task<ImportReport> ReadAsync(ImportPlan plan, ImportFile file, ImportPart part, CancellationToken ct)
    {
        var dataset = plan.Dataset;
        var hidden = (await pseudonyms.FindAsync(dataset, ct)).Columns;
        try
        {
            var table = await FindTableAsync(dataset, plan.Replaces, plan.IsOfCopies, ct);
            return await ReadAsync(plan, part, await ColumnsOfAsync(table, plan.Replaces, hidden, ct), hidden, ct);
        }
        catch (DamagedFileException) when (hidden.Count > 0)
        {
            // What is wrong may be told with a value, and would stay with the job.
            throw new DamagedFileException(file.Path, "The file is invalid and was deleted. "
                + $"Details are withheld as they may hold personal data (dataset '{dataset}' is pseudonymised). "
                + "Run 'preview' on your copy, fix it and upload it again.");
        }
    }

    private async Task<ImportReport> ReadAsync(
        ImportPlan plan, ImportPart part, KnownColumns known, IReadOnlyList<string> hidden, CancellationToken ct)
    {
        var file = plan.Files[part.File];
        using var folder = TaskFolder.Create();
        var isWhole = part.Part < 0 || file.Parts == 1;
        var (from, to) = isWhole ? (0, file.Length) : file.Range(part.Part);
        var local = folder.File("part");
        await CopyAsync(file, from, Math.Min(to + Slack, file.Length), local, ct);
        if (isWhole)
        {
            var report = new ReadReport();
            var (parquet, facts) = await TableFile.ConvertAsync(local, file.Path, file.Options, folder, ct, known, report);
            parquet = await HideAsync(parquet);
            var written = await WriteAsync(parquet, part.Target(file.Path), ct);
            await SaveFindingsAsync((await ContentHash.OfFileAsync(local, file.Path, ct)).With(report));
            return new ImportReport(written, file.Length, 0, file.Length)
            {
                HasHint = facts.Hint is not null,
                Warnings = ReadWarnings.ForFile(file.Path, facts.Warnings),
            };
        }

        await SaveFindingsAsync(new FileFindings(await HashPartAsync(file, part.Part, local, ct)) { Layout = file.Choices });
        var target = folder.File("part.parquet");
        // The next part's range starts one byte before this one's ends.
        var converted = file.Layout is null
            ? await LineTable.TryConvertPartAsync(local, target, part.Part == 0, to == file.Length ? to - from : to - from - 1, ct)
            : await PlainText.TryConvertPartAsync(local, target, file.Layout, part.Part == 0, to - from, folder, ct);
        if (converted is not var (start, end, rows)) return new ImportReport(IsOdd: true);
        if (rows > 0) await WriteAsync(await HideAsync(target), part.Target(file.Path), ct);
        var warnings = part.Part == 0 ? file.Warnings : null;
        return new ImportReport(rows, to - from, from + start, from + end) { HasHint = warnings is not null, Warnings = warnings };

        async Task SaveFindingsAsync(FileFindings found)
        {
            if (hidden.Count > 0) found = found.WithKeyedHash(await pseudonyms.KeyAsync(found.Hash!, ct));
            await WorkflowFiles.WriteAsync(store, part.FindingsPath(), found, ct);
        }

        async Task<string> HideAsync(string parquet) => hidden.Count == 0 ? parquet : await pseudonyms.ReplaceAsync(parquet, file.Path, hidden, folder, ct);
    }

    // The local copy lacks the header, and its slack has the rest of the last block.
    private async Task<string> HashPartAsync(ImportFile file, int part, string local, CancellationToken ct)
    {
        var (from, to) = file.Range(part);
        await using var copy = PortableFile.OpenRead(local);
        return await BlockHash.OfRangeAsync(ReadBlockAsync, part == 0 ? 0 : file.Range(part - 1).To, to);

        async Task<int> ReadBlockAsync(long offset, Memory<byte> block)
        {
            if (offset < from) return await store.ReadRangeAsync(DatasetFolders.Container, file.Path, offset, block, file.ETag, ct);
            copy.Position = offset - from;
            return await copy.ReadAtLeastAsync(block, block.Length, throwOnEndOfStream: false, ct);
        }
    }

    private async Task CopyAsync(ImportFile file, long from, long to, string target, CancellationToken ct)
    {
        await using var output = File.Create(target);
        var buffer = new byte[8 << 20];
        for (var offset = from; offset < to;)
        {
            var read = await store.ReadRangeAsync(DatasetFolders.Container, file.Path, offset, buffer.AsMemory(0, (int)Math.Min(buffer.Length, to - offset)), file.ETag, ct);
            if (read == 0) break;
            await output.WriteAsync(buffer.AsMemory(0, read), ct);
            offset += read;
        }
    }

    private async Task<long> WriteAsync(string parquet, string target, CancellationToken ct)
    {
        var footer = await FooterReader.ReadAsync(parquet, target, ct);
        await using var content = PortableFile.OpenRead(parquet);
        footers.Add(await store.WriteAsync(DatasetFolders.Container, target, content, WriteCondition.None, ct), footer);
        return footer.Rows;
    }
}
