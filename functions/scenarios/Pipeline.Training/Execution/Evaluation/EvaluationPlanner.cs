using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Training;

/// <summary>Finds the versions that an evaluation compares, and checks that they fit each other and the test set.</summary>
internal sealed class EvaluationPlanner(ModelStore models, DatasetCatalog datasets, SampleSourceBuilder sources, QueryPlanner queries)
{
    private const int MaxTasks = 256;
    private const string LabelColumn = "pipeline label";

    /// <exception cref="SpecException">They do not fit.</exception>
    public async Task<EvaluationPlan> PlanAsync(EvaluationSpec spec, CancellationToken ct)
    {
        var selection = await SelectAsync(spec, ct);
        var documents = selection.Versions;
        var label = LabelOf(spec, documents);
        var dataset = await OpenAsync(spec.Dataset, ct);
        var table = dataset.Table(SampleSource.Table);
        await CheckColumnsAsync(spec, documents, label, table, ct);

        var needed = documents.SelectMany(model => model.Columns).Select(column => column.Name);
        var inputs = table.Columns.IntersectBy(needed, column => column.Name, StringComparer.OrdinalIgnoreCase);
        List<ColumnSchema> columns =
            [.. inputs.Select(column => new ColumnSchema(column.Name, column.Type)), new(LabelColumn, label.IsText ? "VARCHAR" : "DOUBLE")];
        var source = await BuildQueryAsync(spec, label, columns, table, ct);
        var splits = TrainingPlanner.Pack(TrainingPlanner.Files(dataset, source), documents[0].Data, forValidation: true).ToList();
        var tasks = splits.Chunk((splits.Count / MaxTasks) + 1).Select(chunk => chunk.SelectMany(split => split.Files).ToList());
        var trainedOnIt = documents.Where(model => !model.Imported && Overlap(model.Data, spec));
        return new EvaluationPlan(spec, documents.ConvertAll(ReferenceOf), label, MetricsOf(spec, label), source, columns, [.. tasks])
        {
            Champion = selection.Champion,
            Promoted = selection.Promoted,
            Warnings = [.. trainedOnIt.Select(model => $"{ReferenceOf(model)} was trained on this dataset, which inflates its metrics.")],
        };
    }

    // Two different conditions are assumed to split the dataset.
    private static bool Overlap(DataSpec training, EvaluationSpec test) => training.Dataset == test.Dataset
        && (test.Where is null || test.Where == training.Where || training is { Where: null, ValidationWhere: null });

    private static ModelReference ReferenceOf(ModelDocument model) => new(model.Name, model.Version);

    private async Task<Selection> SelectAsync(EvaluationSpec spec, CancellationToken ct)
    {
        try
        {
            var versions = new List<ModelDocument>();
            Selection? current = null;
            foreach (var (name, version) in spec.Models.Select(ModelName.Split))
            {
                if (version is not null)
                    versions.Add(await models.OpenAsync(name, version, ct));
                if (version is not null && !spec.Promote)
                    continue;
                current = await SelectCurrentAsync(name, ct);
                // A promotion must not displace a version that was not compared. Until one is promoted, the newest is in use.
                var needsNewest = version is null || current.Promoted is null;
                versions.AddRange(current.Versions.Where(model => needsNewest || model.Version == current.Promoted));
            }
            versions = [.. versions.DistinctBy(ReferenceOf)];
            return spec.Promote ? current! with { Versions = versions } : new Selection(versions, null, null);
        }
        catch (NotFoundException e)
        {
            throw new SpecException("/models", e.Message);
        }
    }

    // The newest version and the champion: the promoted version, or else the previous one, which was in use until the last training.
    private async Task<Selection> SelectCurrentAsync(string name, CancellationToken ct)
    {
        var numbers = await models.ListVersionsAsync(name, ct);
        var newest = await models.OpenAsync(name, numbers.Count > 0 ? numbers[^1] : null, ct);
        var promoted = await models.PromotedAsync(name, ct);
        if (promoted is null && numbers.Count < 2)
            return new Selection([newest], null, null);
        var champion = await models.OpenAsync(name, promoted ?? numbers[^2], ct);
        return new Selection([newest, champion], ReferenceOf(champion), promoted);
    }

    private static LabelSpec LabelOf(EvaluationSpec spec, List<ModelDocument> documents)
    {
        var first = documents.Find(model => !model.Imported) ?? documents[0];
        if (first.Imported && spec.Label is null)
            throw new SpecException("/label", "An imported model does not name its label. Set 'label' (--label).");
        var column = spec.Label ?? first.Data.Label.Column;
        foreach (var other in documents)
        {
            var hasOtherLabel = spec.Label is null && !other.Imported && !LabelGuard.AreSame(column, other.Data.Label.Column);
            if (hasOtherLabel || other.Classifies() != first.Classifies())
                throw new SpecException("/models", $"{Describe(first)}, but {Describe(other)}. Name versions that predict the same.");
        }
        var classes = documents.Prepend(first).SelectMany(model => model.Data.Label.Classes).Distinct();
        return new LabelSpec(column, [.. classes], documents.Exists(model => model.Data.Label.IsText));

        static string Describe(ModelDocument model) =>
            $"{ReferenceOf(model)} predicts the {(model.Classifies() ? "class" : "quantity")} '{model.Data.Label.Column}'";
    }

    private static List<string> MetricsOf(EvaluationSpec spec, LabelSpec label)
    {
        List<string> defaults = label.Classes.Count switch
        {
            0 => ["rmse", "mae", "r2"],
            2 => ["auc", Metrics.BalancedAccuracy, "accuracy", "precision", "recall", "f1-binary"],
            _ => [Metrics.BalancedAccuracy, "accuracy", "f1-macro"],
        };
        if (spec.Metric is not { } name)
            return defaults;
        var classifies = label.Classes.Count > 0;
        if (Metrics.All.First(metric => metric.Name == name).OfClasses != classifies)
            throw new SpecException("/metric", $"'{name}' does not suit this label. Use one of {string.Join(", ", defaults)}.");
        if (Metrics.Misfit(name, label.Classes.Count) is { } misfit)
            throw new SpecException("/metric", misfit);
        return [.. defaults.Prepend(name).Distinct()];
    }

    private async Task<Dataset> OpenAsync(string name, CancellationToken ct)
    {
        try
        {
            return await datasets.OpenAsync(name, ct);
        }
        catch (StorageException e) when (e is not (StorageFullException or DataPolicyException or { IsOutage: true }))
        {
            throw new SpecException("/dataset", e.Message);
        }
    }

    private async Task CheckColumnsAsync(
        EvaluationSpec spec, List<ModelDocument> documents, LabelSpec label, TableSchema table, CancellationToken ct)
    {
        var faults = documents.SelectMany(model => model.Columns.Select(column => RowScorers.FaultOf(column, model, table.Columns)))
            .OfType<string>().Distinct().Select(detail => new SpecFault("/dataset", detail)).ToList();
        try
        {
            var labels = new DataSpec(spec.Dataset, [], null, label, spec.Where, null, 0, Standardize: false);
            await sources.BuildAsync(labels, table.Columns, table.PartitionColumns, spec.Dataset, null, withLabel: true, ct);
        }
        catch (SpecException e)
        {
            faults.AddRange(e.Faults.Select(fault => fault with { Pointer = fault.Pointer["/data".Length..] }));
        }
        if (faults.Count > 0)
            throw new SpecException(faults);
    }

    private async Task<SampleSource> BuildQueryAsync(
        EvaluationSpec spec, LabelSpec label, List<ColumnSchema> columns, TableSchema table, CancellationToken ct)
    {
        var names = columns.ConvertAll(column => SqlText.Name(column.Name));
        var select = names[..^1].Append($"CAST({SampleSourceBuilder.Term(label.Column, table)} AS {columns[^1].Type}) AS {names[^1]}");
        var where = spec.Where is null ? "" : $" WHERE ({spec.Where}\n)";
        var plan = await queries.PlanAsync($"SELECT {string.Join(", ", select)} FROM {table.Name}{where}", [table], table.Name, ct);
        var scan = plan.Split!.Blocks[0];
        var sql = $"SELECT * FROM ({scan.PartialSql}) AS test_rows({string.Join(", ", names)})";
        return new SampleSource(table.Columns, table.PartitionColumns, scan.Large.Columns, sql);
    }

    private sealed record Selection(List<ModelDocument> Versions, ModelReference? Champion, int? Promoted);
}
