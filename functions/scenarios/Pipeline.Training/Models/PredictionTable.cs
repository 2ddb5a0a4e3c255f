using System.Globalization;
using DuckDB.NET.Data;
using Pipeline.Jobs;
using Pipeline.Sql;

namespace Pipeline.Training;

/// <summary>Consecutive rows with their predictions.</summary>
/// <param name="Samples">The rows that the model accepts.</param>
/// <param name="Predictions">One for each sample.</param>
/// <param name="Used">For each row, whether it is among the samples.</param>
internal sealed record ScoredBatch(Samples Samples, Predictions Predictions, IReadOnlyList<bool> Used)
{
    /// <summary>For each row, the index of its prediction; null if it has none.</summary>
    public IEnumerable<int?> Rows()
    {
        var sample = -1;
        foreach (var isUsed in Used)
        {
            sample += isUsed ? 1 : 0;
            yield return !isUsed || Predictions.Chosen?[sample] < 0 ? null : sample;
        }
    }
}

/// <summary>The columns that scoring adds, as a table that is joined to the rows by position.</summary>
internal sealed class PredictionTable
{
    public const string Name = "predictions";

    private const int MaxProbabilities = 1_000;

    private readonly LoadedModel _model;
    private readonly bool _explains;
    private readonly int? _namedClass;
    private readonly List<int> _classes = [];

    /// <exception cref="SpecException">The model does not support the options.</exception>
    public PredictionTable(LoadedModel model, string column, ScoreOptions options)
    {
        var document = model.Document;
        var label = document.Data.Label;
        Check(document, options);
        _model = model;
        _explains = options.Explain;
        _namedClass = options.ProbabilityOf is { } name ? label.Classes.ToList().IndexOf(name) : null;
        if (options.Probabilities)
            _classes.AddRange(Enumerable.Range(0, label.Classes.Count));
        else if (_namedClass is { } index)
            _classes.Add(index);

        var prefix = column == ScoreSpec.UsualAs ? "" : $"{column}_";
        var classType = label.IsText ? "VARCHAR" : "INTEGER";
        Columns = document.Classifies() ? [new(column, classType), new($"{prefix}probability", "DOUBLE")] : [new(column, "DOUBLE")];
        Columns.AddRange(_classes.Select(i => new ColumnSchema($"{prefix}probability_{label.Classes[i]}", "DOUBLE")));
        if (_explains)
            Columns.Add(new ColumnSchema($"{prefix}explanation", "VARCHAR"));
        if (model.FeatureCount > 0)
            Columns = [.. Enumerable.Range(0, model.FeatureCount).Select(i => new ColumnSchema($"{prefix}feature_{i}", "FLOAT"))];
        Dropped = options.DropInputs ? [.. document.Columns.Select(input => input.Name)] : null;
    }

    public List<ColumnSchema> Columns { get; }

    /// <inheritdoc cref="IRowScorer.Dropped"/>
    public IReadOnlyList<string>? Dropped { get; }

    public void Create(DuckDbSession session) =>
        session.Execute($"CREATE OR REPLACE TABLE {Name} ({string.Join(", ", Columns.Select(c => $"{SqlText.Name(c.Name)} {c.Type}"))})");

    /// <summary>Appends a row for each of a batch: nulls for those without a prediction.</summary>
    public void Append(DuckDBConnection connection, ScoredBatch batch, CancellationToken ct)
    {
        var explainer = new Explainer(_model.Document, samples => ModelRuntime.Predict(_model, samples, ct));
        var effects = _explains && batch.Samples.Count > 0 ? explainer.Explain(batch.Samples, batch.Predictions, _namedClass) : null;
        using var appender = connection.CreateAppender(Name);
        foreach (var index in batch.Rows())
        {
            var row = appender.CreateRow();
            if (index is { } sample)
            {
                AppendPrediction(row, batch.Predictions, sample);
                if (effects is not null)
                    row.AppendValue(string.Join(", ", effects[sample]));
            }
            else
            {
                for (var i = 0; i < Columns.Count; i++)
                    row.AppendNullValue();
            }
            row.EndRow();
        }
    }

    private void AppendPrediction(IDuckDBAppenderRow row, Predictions predictions, int sample)
    {
        if (_model.FeatureCount > 0)
        {
            foreach (var feature in predictions.Of(sample))
                row.AppendValue(feature);
            return;
        }
        if (!_model.Document.Classifies())
        {
            row.AppendValue(predictions.QuantityOf(sample));
            return;
        }
        var label = _model.Document.Data.Label;
        var predicted = predictions.ClassOf(sample);
        if (label.IsText)
            row.AppendValue(label.Classes[predicted]);
        else
            row.AppendValue(int.Parse(label.Classes[predicted], CultureInfo.InvariantCulture));
        row.AppendValue(NullIfNaN(predictions.ShareOf(sample, predicted)));
        var probabilities = _classes.Count > 0 ? predictions.Shares(sample) : [];
        foreach (var index in _classes)
            row.AppendValue(NullIfNaN(probabilities[index]));
    }

    private static double? NullIfNaN(double value) => double.IsNaN(value) ? null : value;

    private static void Check(ModelDocument model, ScoreOptions options)
    {
        if (options.Explain && model.Profile is null)
            throw new SpecException("/explain", FeatureProfile.Unavailable(model, "its predictions cannot be explained"));
        if (options is { Probabilities: false, ProbabilityOf: null })
            return;

        var pointer = options.Probabilities ? "/probabilities" : "/probabilityOf";
        var classes = model.Data.Label.Classes;
        if (!model.Classifies())
            throw new SpecException(pointer, $"Model '{model.Name}' predicts a quantity, so it has no probabilities.");
        if (options.ProbabilityOf is { } name && !classes.Contains(name))
            throw new SpecException("/probabilityOf", $"Model '{model.Name}' has no class '{name}'.{NearestName.Hint(name, classes)}");
        var wanted = options.Probabilities ? classes : [options.ProbabilityOf!];
        if (wanted.Count > MaxProbabilities)
            throw new SpecException(pointer, $"Model '{model.Name}' has more than {MaxProbabilities:N0} classes. Ask for one of them.");
        if (wanted.Distinct(StringComparer.OrdinalIgnoreCase).Count() < wanted.Count || wanted.Any(one => one.Any(char.IsControl)))
        {
            throw new SpecException(pointer, $"Classes of model '{model.Name}' differ only in case or have control characters, so they "
                + "cannot name columns. Ask for one class, or clean the label and train again.");
        }
    }
}
