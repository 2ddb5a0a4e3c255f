using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Training;

/// <summary>The spec of an evaluation job.</summary>
internal sealed record EvaluationSpec(
    IReadOnlyList<string> Models, string Dataset, string? Where, string? Label, string? Metric, bool Promote, double MinimumChange)
{
    public const string Kind = "evaluation";

    internal static class Fields
    {
        public static readonly SpecTable Table = JobSpec.Fields(Kind, "An evaluation job: compares model versions on a test set.");
        public static readonly SpecField<IReadOnlyList<string>> Models = Table.Strings("models",
            "Versions such as churn/2. A name alone means its newest version and the promoted one, or else the previous one.",
            maxCount: 20, required: true);
        public static readonly SpecField<string?> Dataset = Table.Text("dataset", "The test set, with the label.", required: true);
        public static readonly SpecField<string?> Where =
            Table.Text("where", "A SQL condition on rows; all rows by default.", maxLength: 10_000);
        public static readonly SpecField<string?> Label =
            Table.Text("label", "The column or expression with the true values; by default the models' label.");
        public static readonly SpecField<string?> Metric = Table.Choice("metric", [.. Metrics.All.Select(metric => metric.Name)],
            "The metric that ranks the versions. By default auc for two classes, balanced-accuracy for more, and rmse for a quantity.");
        public static readonly SpecField<bool> Promote = Table.Flag("promote", false,
            "Promotes the best version if it beats the baseline and the current one. Requires ALL on the model, as its owner has.");
        public static readonly SpecField<double> MinimumChange = Table.Number("minimumChange", 0, 1e15, 0,
            "By how much a version must beat the current one to be promoted.");
    }

    /// <exception cref="SpecException">It is not valid.</exception>
    public static EvaluationSpec Read(JobSpec job)
    {
        var faults = new List<SpecFault>();
        var reader = job.Read(faults);
        var spec = new EvaluationSpec(
            reader.Read(Fields.Models), reader.Read(Fields.Dataset)!, reader.Read(Fields.Where), reader.Read(Fields.Label),
            reader.Read(Fields.Metric), reader.Read(Fields.Promote), reader.Read(Fields.MinimumChange));
        if (spec.Models.Count == 0 && faults.Count == 0)
            reader.Fault("models", "Name at least one model.");
        DataSpec.Check(spec.Dataset, "/dataset", faults);
        foreach (var (index, model) in spec.Models.Index())
        {
            if (ModelName.Fault(ModelName.Split(model).Name) is { } fault)
                reader.Fault("models", index, fault);
        }
        if (spec.Promote && spec.Names().Count > 1)
            reader.Fault("promote", "Only versions of one model can be compared for a promotion. Remove the other models.");
        if (spec is { Promote: false, MinimumChange: > 0 })
            reader.Fault("minimumChange", "This applies only to a promotion. Set 'promote' (--promote), or remove it.");
        reader.End();
        return faults.Count == 0 ? spec : throw new SpecException(faults);
    }

    /// <summary>The names of the models, without versions.</summary>
    public List<string> Names() => [.. Models.Select(model => ModelName.Split(model).Name).Distinct()];

    public DataUse Use(string by)
    {
        var models = Names().ConvertAll(DataUse.Model);
        return new DataUse(by, [DataUse.Dataset(Dataset), .. models], Promote ? models : []);
    }
}
