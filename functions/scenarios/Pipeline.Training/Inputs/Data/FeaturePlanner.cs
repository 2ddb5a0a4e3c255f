using Pipeline.Sql;

namespace Pipeline.Training;

/// <summary>Completes the features and the label of a spec from the columns of its dataset and their types.</summary>
internal sealed class FeaturePlanner(SampleSourceBuilder sources, TableSchema table, List<SpecFault> faults, List<string> warnings)
{
    private static readonly StringComparer s_names = StringComparer.OrdinalIgnoreCase;

    /// <summary>Plans them. Faults in expressions are left to <see cref="SampleSourceBuilder.BuildAsync"/>.</summary>
    public async Task<DataSpec> PlanAsync(TrainingSpec spec, CancellationToken cancellationToken)
    {
        var (data, label) = (spec.Data, spec.Data.Label);
        var labelType = await sources.TypeAsync(label.Column, table, cancellationToken);
        if (label.Inferred is not null && labelType is "VARCHAR" or "BOOLEAN")
            label = label with { IsText = true, Inferred = LabelSpec.InferClasses };
        foreach (var (index, feature) in data.Features.Index().Where(f => s_names.Equals(Bare(f.Item.Column), Bare(label.Column))))
        {
            faults.Add(new SpecFault($"/data/features/{index}",
                $"'{feature.Column}' is the label, so the model would only learn to copy it. Remove it from the features."));
        }
        if (spec.Model.From is not null)
            return data with { Label = label };

        var given = data is { Image: null, Features: [] } && labelType is not null
            ? Defaults(data, await sources.ColumnsOfAsync(label.Column, table, cancellationToken))
            : data.Features;
        var features = new List<FeatureSpec>();
        foreach (var feature in given)
        {
            if (feature is not { OneHot: null, Categories: null })
                features.Add(feature);
            else if (await sources.TypeAsync(feature.Column, table, cancellationToken) != "VARCHAR")
                features.Add(feature with { Fill = 0 });
            else if (data.Text?.Contains(feature.Column, s_names) is true)
                features.Add(feature with { Categories = [], MayBeText = true, Text = new Vocabulary() });
            else
                features.Add(feature with { Categories = [], Embedding = 0, MayBeText = spec.Model.Algorithm is not null });
        }
        if (labelType is not null)
            CheckText(data.Text ?? [], features);
        return data with { Features = features, Label = label };
    }

    private void CheckText(IReadOnlyList<string> declared, List<FeatureSpec> features)
    {
        foreach (var (index, name) in declared.Index())
        {
            var named = features.FindAll(feature => s_names.Equals(feature.Column, name));
            if (named.Exists(feature => feature.Text is not null))
                continue;
            faults.Add(new SpecFault($"/data/text/{index}", named.Count == 0
                ? $"'{name}' is not one of the features.{NearestName.Hint(name, features.Select(feature => feature.Column))}"
                : $"'{name}' cannot be text: it must be a string, without 'categories' or 'embedding'."));
        }
    }

    private List<FeatureSpec> Defaults(DataSpec data, IReadOnlyList<string> ofLabel)
    {
        var (names, exclude) = (table.Columns.Select(c => c.Name).ToList(), data.Exclude ?? []);
        foreach (var (index, name) in exclude.Index().Where(c => !names.Contains(c.Item, s_names)))
        {
            faults.Add(new SpecFault($"/data/exclude/{index}",
                $"Dataset '{data.Dataset}' has no column '{name}'.{NearestName.Hint(name, names)}"));
        }
        // The name of a group says nothing about other groups.
        if (data.HoldOut is { By: HoldOutSpec.Group } holdOut)
            exclude = [.. exclude, Bare(holdOut.Column)];
        var features = table.Columns.ExceptBy(exclude.Concat(ofLabel), c => c.Name, s_names).SelectMany(Of).ToList();
        if (features.Count is > 0 and <= DataSpec.MaxFeatures)
            return features;
        faults.Add(new SpecFault("/data/features", features.Count == 0
            ? $"Dataset '{data.Dataset}' has no other column of numbers, strings or dates. For images, set data.image."
            : $"Dataset '{data.Dataset}' gives {features.Count:N0} features; the limit is {DataSpec.MaxFeatures:N0}. List those to use."));
        return [];
    }

    private IEnumerable<FeatureSpec> Of(ColumnSchema column)
    {
        if (column.Type == "VARCHAR" || (SampleSourceBuilder.IsNumeric(column.Type) && !column.Type.EndsWith(']')))
            return [new(column.Name, null)];
        if (column.Type == "DATE" || (column.Type.StartsWith("TIMESTAMP", StringComparison.Ordinal) && !column.Type.EndsWith(']')))
        {
            var name = SqlText.Name(column.Name);
            string[] parts = column.Type == "DATE" ? ["month", "isodow"] : ["month", "isodow", "hour"];
            return
            [
                new($"epoch({name})", null) { Clips = true },
                .. parts.Select(part => new FeatureSpec($"{part}({name})", null) { Categories = [], Clips = true }),
            ];
        }
        warnings.Add($"Column '{column.Name}' ({column.Type}) is not used as a feature. List it in data.exclude, or set data.features.");
        return [];
    }

    private static string Bare(string expression) => expression.Trim().Trim('(', ')').Trim('"');
}
