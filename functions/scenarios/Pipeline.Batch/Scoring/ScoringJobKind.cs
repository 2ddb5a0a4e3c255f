using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>A short form of batch jobs that score all rows of a dataset, into another one.</summary>
internal sealed class ScoringJobKind(BatchPlanner planner, AzurePrices prices) : BatchJobKind(planner, prices)
{
    internal const string Name = "scoring";

    /// <inheritdoc/>
    public override string Kind => Name;

    /// <inheritdoc/>
    public override SpecTable Fields => Own.Table;

    /// <inheritdoc/>
    public override string FormerOrchestrator => "ScoringJob";

    /// <summary>The batch job that a spec is short for.</summary>
    /// <exception cref="SpecException">It is not valid; all faults at once.</exception>
    internal static BatchSpec Read(JobSpec spec, List<SpecFault> faults)
    {
        var reader = spec.Read(faults);
        var (model, version, dataset, output) = (reader.Read(Own.Model), reader.Read(Own.Version), ReadDataset(reader, Own.Dataset, "/dataset", faults), default(string));
        if (reader.Read(Own.Output) is { } section)
        {
            output = ReadDataset(section, Own.OutputDataset, "/output/dataset", faults);
            section.End();
        }
        var options = Own.Options.Read(reader);
        reader.End();
        if (faults.Count > 0)
            throw new SpecException(faults);
        return new BatchSpec(
            [KeyValuePair.Create("data", new DatasetVersion(dataset!))], "select * from data",
            new ScoreSpec(model!, version, ScoreSpec.UsualAs) { Options = options },
            new BatchOutputSpec(output!, [], BatchOutputSpec.DefaultCompression, BatchOutputSpec.Fail) { IsResult = true }, BatchOptions.Default)
        {
            Place = fault => fault.Pointer switch
            {
                "/score/as" => new SpecFault("/dataset", $"{fault.Detail} A batch job can do that, with score.as."),
                var at when at.StartsWith("/score/", StringComparison.Ordinal) => fault with { Pointer = at["/score".Length..] },
                "/output/dataset" => fault with { Detail = $"The dataset '{output}' already has data. Choose another name." },
                _ => fault with { Pointer = "/dataset" },
            },
        };
    }

    private static string? ReadDataset(SpecReader reader, SpecField<string?> field, string pointer, List<SpecFault> faults) =>
        reader.Read(field) is { } dataset && BatchSpec.CheckDataset(dataset, pointer, faults) ? dataset : null;

    private static class Own
    {
        public static readonly SpecTable Table = JobSpec.Fields(Name, "A scoring job: a model scores every row of a dataset.");
        public static readonly SpecField<string?> Model = Table.Text("model", "The model.", required: true, maxLength: 64);
        public static readonly SpecField<int?> Version = Table.Integer("version", 1, int.MaxValue, "The model version. Default: the promoted version, or else the latest.");
        public static readonly SpecField<string?> Dataset = Table.Text("dataset", "The dataset.", required: true);
        public static readonly SpecTable OutputTable = new();
        public static readonly SpecField<string?> OutputDataset = OutputTable.Text("dataset", "The dataset's name.", required: true);
        public static readonly SpecField<SpecReader?> Output = Table.Section("output", OutputTable,
            "The output dataset: the same rows with prediction and probability.", required: true, shorthand: "dataset");
        public static readonly ScoreOptions.Fields Options = new(Table);
    }
}
