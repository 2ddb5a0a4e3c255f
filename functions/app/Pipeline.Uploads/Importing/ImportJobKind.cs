using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Uploads;

/// <summary>Jobs that make rows of the files that were uploaded to a dataset as they are.</summary>
internal sealed class ImportJobKind(ImportReceipts receipts) : IJobKind
{
    private static class Fields
    {
        public static readonly SpecTable Table = JobSpec.Fields(Name,
            "An import job: loads the text, JSON, Avro, Excel or Arrow files uploaded to a dataset's folder. "
            + "Uploads start it automatically.");
        public static readonly SpecField<string?> Dataset = Table.Text("dataset", "The dataset.", required: true, maxLength: 200);
        public static readonly SpecField<bool> Replace = Table.Flag("replace", false, "Whether the files replace all existing data in the dataset.");
        public static readonly SpecField<string?> Batch = Table.Text(
            "batch", "Set by the app: imports only the copied blobs of this batch, and lists those that are invalid.", maxLength: 100);
    }

    /// <summary>What specs call it.</summary>
    public const string Name = "import";

    /// <inheritdoc/>
    public string Kind => Name;

    /// <inheritdoc/>
    public string Orchestrator => ImportOrchestrator.Name;

    SpecTable IJobKind.Fields => Fields.Table;

    /// <summary>The spec of an import.</summary>
    public static byte[] Spec(string id, string dataset, bool replace) =>
        System.Text.Json.JsonSerializer.SerializeToUtf8Bytes(new { kind = Name, name = dataset, id, dataset, replace }, StoredJson.Options);

    /// <summary>The spec of an import of copied blobs.</summary>
    public static byte[] SpecOfBatch(string dataset, string batch) =>
        System.Text.Json.JsonSerializer.SerializeToUtf8Bytes(new { kind = Name, name = dataset, dataset, batch }, StoredJson.Options);

    /// <summary>Reads a spec.</summary>
    /// <exception cref="SpecException">It is not valid.</exception>
    public static (string Dataset, bool Replace, string? Batch) Read(JobSpec spec)
    {
        var faults = new List<SpecFault>();
        var reader = spec.Read(faults);
        var (dataset, replace) = (reader.Read(Fields.Dataset), reader.Read(Fields.Replace));
        var batch = reader.Read(Fields.Batch);
        if (replace && batch is not null) faults.Add(new SpecFault("/replace", "A batch of copied blobs cannot replace a dataset."));
        reader.End();
        if (faults.Count > 0) throw new SpecException(faults);
        try
        {
            ObjectName.CheckSegment(dataset!);
        }
        catch (InvalidObjectNameException e)
        {
            throw new SpecException("/dataset", e.Message);
        }

        return (dataset!, replace, batch);
    }

    /// <inheritdoc/>
    public async Task ValidateAsync(JobSpec spec, CancellationToken cancellationToken)
    {
        // The files of a batch may have been replaced or deleted since, which is no failure.
        if (Read(spec).Batch is null && (await receipts.FindAsync(Read(spec).Dataset, cancellationToken)).Count == 0)
            throw new SpecException("/dataset", $"Dataset '{Read(spec).Dataset}' has no files to import. Upload one first.");
    }

    /// <inheritdoc/>
    public async Task<JobPlan> PlanAsync(JobSpec spec, CancellationToken cancellationToken)
    {
        var files = await receipts.FindAsync(Read(spec).Dataset, cancellationToken);
        var bytes = files.Sum(f => f.File.Length);
        return new JobPlan(Kind, spec.Name, $"Imports {files.Count:N0} files ({ByteSize.Format(bytes)}).", [new PlanStage("read", [], files.Count, bytes, 0, 0, [.. files.Take(20).Select(f => f.File.Path)])], [], []);
    }

    /// <inheritdoc/>
    public DataUse Use(JobSpec spec, string by) => new(by, [], [DataUse.Dataset(Read(spec).Dataset)]);
}
