using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text.Json;
using Pipeline.Grid.Applications;
using Pipeline.Grid.Splitting;
using Pipeline.Grid.State;
using Pipeline.Grid.Units;
using Pipeline.Grid.Validation;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Grid.Assimilation;

/// <summary>Gathers canonical results into the job's result, a Parquet file a part.</summary>
internal sealed class Assimilator(IObjectStore store, UnitPages parts, ResultFiles results)
{
    // Rows that are held in memory before they go to the file.
    private const int RowsPerGroup = 50_000;

    /// <summary>Writes a part, unless it was written before: then its units may be gone already.</summary>
    public async Task<PartReport> WriteAsync(JobRun run, int part, IGridApplication application, JobRow? job, IReadOnlyList<WorkUnit> units, CancellationToken cancellationToken)
    {
        if (await parts.FindPartAsync(run, part, cancellationToken) is { } written)
            return written.Summary();
        if (job is null)
            throw new InvalidDataException($"Job '{run.JobId}' is no longer open.");
        var name = string.Create(CultureInfo.InvariantCulture, $"{JobFiles.Result(run.JobId)}{run.Run}-{part:D5}");
        var valid = units.Where(u => u.Canonical is not null).OrderBy(u => u.Setup.Number).ToList();
        var report = await WriteRowsAsync($"{name}.parquet", application, job, valid, cancellationToken);
        var failed = units.Where(u => u.Error != UnitError.None).OrderBy(u => u.Setup.Number).ToList();
        if (failed.Count > 0)
        {
            var list = failed.Select(u => new FailedUnit(u.Setup.Name, u.Error.ToString(), u.Results.Count(r => r.HostId is not null), ErrorsOf(u)));
            await store.WriteAsync(JobFiles.Results, $"{name}-failed.json", new MemoryStream(JsonSerializer.SerializeToUtf8Bytes(list, StoredJson.Options)), WriteCondition.None, cancellationToken);
            report = report with { Failures = $"{name}-failed.json", Reason = failed.SelectMany(ErrorsOf).FirstOrDefault() };
        }
        await parts.WriteAsync(run, part, report with { Units = [.. units.Select(unit => unit.Setup.Number)] }, cancellationToken);
        return report.Summary();
    }

    /// <summary>Writes the canonical results of units to a file among the results.</summary>
    /// <remarks>A file that exists stays, as an audit may have corrected it.</remarks>
    public async Task<PartReport> WriteRowsAsync(
        string path, IGridApplication application, JobRow job, List<WorkUnit> units, CancellationToken cancellationToken)
    {
        if (units.Count == 0)
            return new PartReport(null, 0, 0, null);
        using var folder = TaskFolder.Create();
        var local = folder.File("part.parquet");
        ResultFile? file = null;
        var provenances = new List<Provenance>();
        IReadOnlyList<ResultColumn> columns = [];
        await using (var content = new FileStream(local, FileMode.CreateNew, FileAccess.ReadWrite, PortableFile.WithAll))
        {
            try
            {
                await foreach (var (unit, table) in ReadAllAsync(application, job, units, cancellationToken))
                {
                    file ??= await ResultFile.CreateAsync(content, table.Fields, cancellationToken);
                    provenances.Add(Provenance.Of(job, unit, table.Rows.Count));
                    file.Add(unit.Setup.Name, table.Rows, provenances[^1].ValuesFor(unit));
                    if (file.Waiting >= RowsPerGroup)
                        await file.FlushAsync(cancellationToken);
                }
                columns = file!.Columns;
                await file.FlushAsync(cancellationToken);
            }
            finally
            {
                if (file is not null)
                    await file.DisposeAsync();
            }
        }
        await using var whole = PortableFile.OpenRead(local);
        var report = new PartReport(path, provenances.Sum(one => one.Rows), whole.Length, columns) { Provenances = provenances };
        try
        {
            await store.WriteAsync(JobFiles.Results, path, whole, WriteCondition.IfAbsent, cancellationToken);
        }
        catch (ConditionFailedException)
        {
            // Another instance has written the same rows, and may be reading them.
        }
        return report;
    }

    private async IAsyncEnumerable<(WorkUnit Unit, ResultTable Table)> ReadAllAsync(
        IGridApplication application, JobRow job, List<WorkUnit> units, [EnumeratorCancellation] CancellationToken ct)
    {
        foreach (var batch in ResultFiles.InBatches(units, unit => unit))
        {
            foreach (var read in batch.Zip(await Task.WhenAll(batch.Select(unit => ReadAsync(application, job, unit, ct)))))
                yield return read;
        }
    }

    // The canonical result, or where its file is no longer what was validated, one that was found to agree with it.
    private async Task<ResultTable> ReadAsync(IGridApplication application, JobRow job, WorkUnit unit, CancellationToken cancellationToken)
    {
        foreach (var result in unit.Results.Where(r => r.Validate == ValidateState.Valid).OrderBy(r => r.Ordinal != unit.Canonical))
        {
            if (await results.TryReadAsync(application, job, unit, result, cancellationToken) is { } found)
                return found.Table;
        }
        throw new InvalidDataException($"All validated files of work unit '{unit.Setup.Name}' were modified or deleted in the container '{GridFiles.Container}'.");
    }

    private static IReadOnlyList<string> ErrorsOf(WorkUnit unit) => [.. unit.Results.Select(r => r.Error).OfType<string>().Distinct(StringComparer.Ordinal)];

    private sealed record FailedUnit(string Unit, string Reason, int Results, IReadOnlyList<string> Errors);
}
