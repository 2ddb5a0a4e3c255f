using System.IO.Compression;
using System.Text.Json;
using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Governance;

/// <summary>Writes and checks the reports of jobs about people, and puts together what was copied.</summary>
public sealed class SubjectReports
{
    private static readonly ColumnSchema[] s_columns = [new("place", "VARCHAR"), new("name", "VARCHAR"), new("rows", "BIGINT"), new("remains", "VARCHAR"), new("until", "VARCHAR")];

    /// <summary>What is out of the app's reach.</summary>
    private static readonly SubjectRest[] s_outside =
    [
        new("the app's log output and telemetry, where errors and file names may quote values", "until your log retention removes them"),
        new("query prompt histories (~/.pipeline_history) of other users and machines, and shell histories", "until they are deleted"),
        new("event hubs that no stream reads, and rows that were downloaded or sent to other systems",
            "until they expire or are deleted there"),
        new("the audit log, where the names of files, datasets and users may contain the value",
            "for as long as you retain it: its records cannot be changed"),
        new("backups and snapshots", "until they are deleted; erase again after restoring one"),
    ];

    private readonly IObjectStore _store;
    private readonly SubjectVault _vault;
    private readonly Lineage _lineage;
    private readonly ResidencyJudge _judge;
    private readonly AuditLog _audit;
    private readonly AppRegion _region;
    private readonly TimeProvider _time;

    internal SubjectReports(IObjectStore store, SubjectVault vault, Lineage lineage, ResidencyJudge judge, AuditLog audit, AppRegion region, TimeProvider time) =>
        (_store, _vault, _lineage, _judge, _audit, _region, _time) = (store, vault, lineage, judge, audit, region, time);

    /// <summary>The last steps of an erasure.</summary>
    internal IReadOnlyList<IErasureStep> Steps { get; init; } = [];

    /// <summary>Deletes the blob versions that an erasure leaves.</summary>
    internal VersionEraser? Versions { get; init; }

    /// <summary>The datasets among some places that have a policy and may be read here.</summary>
    internal async Task<IReadOnlyList<string>> GovernedAsync(string jobId, IEnumerable<SubjectPlanPlace> places, CancellationToken cancellationToken)
    {
        var sources = new List<string>();
        foreach (var dataset in places.Where(p => p.Place == DatasetFolders.Container).Select(p => DataUse.Dataset(p.Name)))
        {
            if (await _judge.JudgeAsync(new DataUse(DataFlow.OfJob(jobId), [dataset], []), cancellationToken) is { Rule: null, Concerned: true }) sources.Add(dataset);
        }

        return sources;
    }

    /// <summary>Writes the report, and what was copied.</summary>
    internal async Task WriteAsync(
        JobRun run, SubjectRequest request, DataSubject subject, SubjectPlan plan, IReadOnlyList<SubjectReceipt> receipts, IEnumerable<SubjectRest> others, CancellationToken cancellationToken)
    {
        DataFlow.Enter(SubjectWork.Use(run.JobId, plan));
        var found = plan.Places.Zip(receipts).Where(p => p.Second.Rows > 0).Select(p => new SubjectPlace(p.First.Place, subject.Redact(p.First.Name), p.Second.Rows)).ToList();
        var isExport = request.Action == SubjectJobKind.Export;
        var copies = new SubjectCopies(await _lineage.ReadAsync(cancellationToken), plan, receipts);
        var rests = receipts.SelectMany(r => r.Rest).Concat(copies.Remains()).Concat(others).ToList();
        if (!isExport) found.AddRange(copies.EarlierVersions.Select(place => place with { Name = subject.Redact(place.Name) }));
        if (!isExport) await FinishErasureAsync(subject, found, rests, cancellationToken);
        var remains = rests.Distinct().Select(r => new SubjectRest(subject.Redact(r.Where), r.Until)).ToList();
        var models = copies.Models;
        var report = new SubjectReport(run.JobId, request.Action, _time.GetUtcNow(), _region.Name, request.Columns, request.References, found, remains, models);
        if (isExport) await PackAsync(run, plan, receipts, report, cancellationToken);
        await WriteTableAsync(run.JobId, report, cancellationToken);
        var content = JsonSerializer.SerializeToElement(report, StoredJson.Options);
        var (signature, key) = await _vault.SignAsync(new SignedSubjectReport(content, "", "").Content, cancellationToken);
        await _store.WriteAsync(JobFiles.Results, SubjectWork.Report(run.JobId), new MemoryStream(JsonSerializer.SerializeToUtf8Bytes(new SignedSubjectReport(content, signature, key), StoredJson.Options)), WriteCondition.None, cancellationToken);
        await _audit.AppendAsync(new AuditEntry("the app", DataFlow.OfJob(run.JobId), isExport ? "export" : "erase", true, null, [.. found.Select(f => $"{f.Place}/{f.Name}").Take(1_000)],
            $"person {string.Join(", ", request.References)}: {found.Sum(f => f.Rows)} rows; report signed {signature}"), cancellationToken);
    }

    /// <summary>The report of a job as its output.</summary>
    internal async Task<JobOutput> DescribeAsync(string jobId, CancellationToken cancellationToken)
    {
        var signed = await _store.ReadJsonAsync<SignedSubjectReport>(JobFiles.Results, SubjectWork.Report(jobId), StoredJson.Options, cancellationToken);
        var report = signed.Report.Deserialize<SubjectReport>(StoredJson.Options)!;
        var table = await _store.FindAsync(JobFiles.Results, SubjectWork.Table(jobId), cancellationToken) ?? throw new ObjectNotFoundException(JobFiles.Results, SubjectWork.Table(jobId));
        return new JobOutput([.. s_columns.Select(c => new ResultColumn(c.Name, c.Type))], JobFiles.Results, [table.Path], 1, report.Found.Count + report.Remains.Count, table.Length,
            new Dictionary<string, long> { ["found"] = report.Found.Sum(f => f.Rows), ["models"] = report.Models.Count }, [$"{JobFiles.Results}/{SubjectWork.Report(jobId)}"]);
    }

    /// <summary>Whether this app has signed a report as it is.</summary>
    internal async Task<SubjectReportCheck> CheckAsync(ReadOnlyMemory<byte> json, CancellationToken cancellationToken)
    {
        SignedSubjectReport? signed;
        try
        {
            signed = JsonSerializer.Deserialize<SignedSubjectReport>(json.Span, StoredJson.Options);
        }
        catch (JsonException)
        {
            signed = null;
        }

        if (signed is not { Report.ValueKind: JsonValueKind.Object, Signature: not null })
            throw new SpecException("", "This is not a data subject report. Send the unmodified file from pipeline subject export or forget.", ProblemTypes.InvalidRequest);
        return await _vault.HasSignedAsync(signed.Content, signed.Signature, cancellationToken)
            ? new SubjectReportCheck(true, signed.Report.TryGetProperty("id", out var id) ? id.GetString() : null) : new SubjectReportCheck(false, null);
    }

    private async Task FinishErasureAsync(DataSubject subject, List<SubjectPlace> found, List<SubjectRest> rests, CancellationToken ct)
    {
        foreach (var step in Steps)
        {
            var (erased, remains) = await step.EraseAsync(subject, ct);
            if (erased > 0) found.Add(new SubjectPlace(step.Place, "", erased));
            rests.AddRange(remains);
        }

        if (Versions is not null) rests.AddRange(await Versions.EraseAsync(ct));
        rests.AddRange(s_outside);
    }

    // A file of JSON lines for each place, and an index that says where each came from.
    private async Task PackAsync(JobRun run, SubjectPlan plan, IReadOnlyList<SubjectReceipt> receipts, SubjectReport report, CancellationToken cancellationToken)
    {
        using var folder = TaskFolder.Create();
        var local = folder.File("export.zip");
        await using (var archive = await ZipFile.OpenAsync(local, ZipArchiveMode.Create, cancellationToken))
        {
            foreach (var (i, place) in plan.Places.Index().Where(p => receipts[p.Index].Rows > 0))
            {
                await using var entry = await archive.CreateEntry($"{place.Place}/{place.Name}.jsonl").OpenAsync(cancellationToken);
                await using var rows = await _store.OpenReadAsync(JobFiles.Container, SubjectWork.Rows(run, i), cancellationToken);
                await rows.CopyToAsync(entry, cancellationToken);
            }

            await using var index = await archive.CreateEntry("index.json").OpenAsync(cancellationToken);
            await JsonSerializer.SerializeAsync(index, report, StoredJson.Options, cancellationToken);
        }

        await using var content = PortableFile.OpenRead(local);
        await _store.WriteAsync(JobFiles.Results, SubjectWork.Archive(run.JobId), content, WriteCondition.None, cancellationToken);
    }

    private async Task WriteTableAsync(string jobId, SubjectReport report, CancellationToken cancellationToken)
    {
        var rows = report.Found.Select(f => $"SELECT {SqlText.Literal(f.Place)}, {SqlText.Literal(f.Name)}, {SqlText.Number(f.Rows)}, NULL, NULL")
            .Concat(report.Remains.Select(r => $"SELECT NULL, NULL, NULL, {SqlText.Literal(r.Where)}, {SqlText.Literal(r.Until)}")).ToList();
        using var folder = TaskFolder.Create();
        var local = folder.File("report.parquet");
        using (var session = DuckDbSession.Rent())
            await session.WriteResultAsync(rows.Count == 0 ? SqlText.EmptySelect(s_columns) : string.Join(" UNION ALL ", rows), s_columns, local, "zstd", [], cancellationToken);
        await using var content = PortableFile.OpenRead(local);
        await _store.WriteAsync(JobFiles.Results, SubjectWork.Table(jobId), content, WriteCondition.None, cancellationToken);
    }
}
