using System.Text.Json;
using Pipeline.Jobs;
using Pipeline.Sql;

namespace Pipeline.Training;

/// <summary>Asks models about rows that a caller sends.</summary>
public sealed class PredictionService(ModelRuntime runtime, TimeProvider time) : IDisposable
{
    private const string Sent = "sent";

    /// <summary>The most rows of one request; more are a batch job's, with <c>score</c>.</summary>
    public const int MostRows = 10_000;

    private const int MaxExplainedRows = 100;
    private const int MostProbabilities = 20;
    private const int MostFaults = 100;
    private const int MostFields = 10_000;

    // They read no file, and are kept: to open one takes longer than most answers.
    private readonly SessionPool<DuckDbSession> _sessions = new(() => Open(time), session => session.Dispose());

    /// <summary>Asks a model.</summary>
    /// <param name="name">The model.</param>
    /// <param name="version">The version; null for the promoted one, or the newest.</param>
    /// <param name="body">One row, an object with a field for each column that the model needs; or <c>{"rows": [...]}</c>.
    /// Images are base64.</param>
    /// <param name="cancellationToken">Stops it.</param>
    /// <exception cref="NotFoundException">There is no such model.</exception>
    /// <exception cref="SpecException">A row lacks a column, or a value is wrong; all such faults at once.</exception>
    public Task<PredictionAnswer> PredictAsync(string name, int? version, JsonElement body, CancellationToken cancellationToken) =>
        PredictAsync(name, version, body, explains: false, cancellationToken);

    /// <summary>The same, optionally with an explanation of each prediction.</summary>
    internal async Task<PredictionAnswer> PredictAsync(string name, int? version, JsonElement body, bool explains, CancellationToken ct)
    {
        var model = await runtime.LoadAsync(name, version, ct);
        var document = model.Document;
        var samples = await ReadAsync(model, Rows(document, body), ct);
        var predictions = document.Decide(Predict(model, samples, ct));
        var effects = explains ? Explain(model, samples, predictions, ct) : null;
        var rows = Enumerable.Range(0, predictions.Count).Select(i =>
            Of(document, predictions, i) with { Explanation = effects?[i].ToDictionary(one => one.Column, one => one.Effect) });
        return new PredictionAnswer(document.Name, document.Version, [.. rows])
        {
            RowsOutsideRange = TrainingRange.CountOutside(document, samples),
            Drift = DriftCounter.Create(document)?.Count(samples, predictions).Report(DriftCounts.DefaultTolerance),
        };
    }

    private static List<FeatureEffect>[] Explain(LoadedModel model, Samples samples, Predictions predictions, CancellationToken ct)
    {
        if (model.Document.Profile is null)
        {
            var reason = FeatureProfile.Unavailable(model.Document, "its predictions cannot be explained");
            throw new SpecException("", reason, ProblemTypes.InvalidRequest);
        }
        if (samples.Count > MaxExplainedRows)
        {
            throw new SpecException("/rows",
                $"At most {MaxExplainedRows} rows can be explained. For more, run a batch job with 'score'.", ProblemTypes.InvalidRequest);
        }
        return new Explainer(model.Document, rows => Predict(model, rows, ct)).Explain(samples, predictions, ofClass: null);
    }

    /// <inheritdoc/>
    public void Dispose() => _sessions.Dispose();

    /// <summary>What a model says of a sample.</summary>
    internal static Prediction Of(ModelDocument document, Predictions predictions, int sample)
    {
        if (!document.Classifies())
            return new Prediction(null, null, null, predictions.QuantityOf(sample));
        var (classes, best, shares) = (document.Data.Label.Classes, predictions.ClassOf(sample), predictions.Shares(sample));
        if (double.IsNaN(shares[best]))
            return new Prediction(classes[best], null, null, null);
        var all = classes.Count <= MostProbabilities ? classes.Zip(shares).ToDictionary(c => c.First, c => Math.Round(c.Second, 6)) : null;
        return new Prediction(classes[best], Math.Round(shares[best], 6), all, null);
    }

    private static Predictions Predict(LoadedModel model, Samples samples, CancellationToken cancellationToken)
    {
        try
        {
            var predictions = ModelRuntime.Predict(model, samples, cancellationToken);
            return Array.IndexOf(predictions.Chosen ?? [], -1) is >= 0 and var row
                ? throw new TrainingException($"Row {row}: the model fails on it or returns NaN.", "Check it for unknown categories.")
                : predictions;
        }
        catch (TrainingException e)
        {
            throw new SpecException("", $"{e.Message} {e.Advice}", ProblemTypes.InvalidRequest);
        }
    }

    private static DuckDbSession Open(TimeProvider time)
    {
        var session = DuckDbSession.Open(new DuckDbSessionOptions { MemoryLimitBytes = 256L << 20, StatementTimeout = TimeSpan.FromSeconds(30) }, time);
        session.Confine();
        return session;
    }

    private async Task<Samples> ReadAsync(LoadedModel model, IReadOnlyList<string?[]> rows, CancellationToken cancellationToken)
    {
        var session = _sessions.Take();
        var isSound = false;
        try
        {
            Fill(session, model.Document.Columns, rows);
            var samples = await session.RunAsync(
                model.Source.Sql, reader => model.CreateReader().Read(reader, i => $"Row {i}", null), cancellationToken);
            isSound = true;
            return samples;
        }
        catch (SqlExecutionException e)
        {
            throw new SpecException("", $"A value does not match the type of the model's column: {e.Message}", ProblemTypes.InvalidRequest);
        }
        catch (TrainingException e)
        {
            throw new SpecException("", e.Message, ProblemTypes.InvalidRequest);
        }
        finally
        {
            if (isSound)
                _sessions.GiveBack(session);
            else
                session.Dispose();
        }
    }

    // Values come as texts, in rows; DuckDB makes of them what the model's columns are.
    private static void Fill(DuckDbSession session, IReadOnlyList<ColumnSchema> columns, IReadOnlyList<string?[]> rows)
    {
        session.Execute($"CREATE OR REPLACE TABLE {Sent} ({string.Join(", ", columns.Select((_, i) => $"c{i} VARCHAR"))})");
        using (var appender = session.Connection.CreateAppender(Sent))
        {
            foreach (var values in rows)
            {
                var row = appender.CreateRow();
                foreach (var value in values)
                    row.AppendValue(value);
                row.EndRow();
            }
        }
        var typed = columns.Select((column, i) =>
            $"{(column.Type == "BLOB" ? $"from_base64(c{i})" : ModelColumns.Cast($"c{i}", column))} AS {SqlText.Name(column.Name)}");
        session.Execute($"CREATE OR REPLACE VIEW {SampleSource.Table} AS SELECT {string.Join(", ", typed)} FROM {Sent}");
    }

    private static List<string?[]> Rows(ModelDocument document, JsonElement body)
    {
        if (body.ValueKind != JsonValueKind.Object)
            throw new SpecException("", "Send a row as a JSON object, or {\"rows\": [...]}.", ProblemTypes.InvalidRequest);
        var many = body.TryGetProperty("rows", out var given) && given.ValueKind == JsonValueKind.Array;
        var rows = many ? given.EnumerateArray().ToList() : [body];
        if (rows.Count is 0 or > MostRows)
            throw new SpecException("/rows", $"Must have 1 to {MostRows} rows, not {rows.Count}. For more, run a batch job with 'score'.", ProblemTypes.InvalidRequest);
        var faults = new List<SpecFault>();
        // Who sends ten thousand wrong rows is told of the first.
        var read = rows.Select((row, i) => Row(document, row, many ? $"/rows/{i}" : "", faults)).TakeWhile(_ => faults.Count < MostFaults).ToList();
        return faults.Count == 0 ? read : throw new SpecException([.. faults.Take(MostFaults)], ProblemTypes.InvalidRequest);
    }

    private static string?[] Row(ModelDocument document, JsonElement row, string pointer, List<SpecFault> faults)
    {
        if (row.ValueKind != JsonValueKind.Object)
        {
            faults.Add(new SpecFault(pointer, "A row must be a JSON object with a field for each column."));
            return [];
        }
        if (row.GetPropertyCount() > MostFields)
        {
            faults.Add(new SpecFault(pointer, $"The row has {row.GetPropertyCount()} fields; the limit is {MostFields}."));
            return [];
        }
        var fields = new Dictionary<string, JsonElement>(StringComparer.OrdinalIgnoreCase);
        foreach (var field in row.EnumerateObject())
            fields.TryAdd(field.Name, field.Value);
        var values = new string?[document.Columns.Count];
        foreach (var (index, column) in document.Columns.Index())
        {
            if (faults.Count >= MostFaults)
                break;
            if (!fields.TryGetValue(column.Name, out var value))
                faults.Add(new SpecFault(pointer,
                    $"The row is missing '{column.Name}' ({column.Type}).{NearestName.Hint(column.Name, fields.Keys)}"));
            else
                values[index] = Text(column, value, $"{pointer}/{column.Name}", faults);
        }
        return values;
    }

    private static string? Text(ColumnSchema column, JsonElement value, string pointer, List<SpecFault> faults)
    {
        switch (value.ValueKind)
        {
            case JsonValueKind.Null:
                return null;
            case JsonValueKind.Object or JsonValueKind.Array:
                faults.Add(new SpecFault(pointer, $"Must be a scalar value ({column.Type})."));
                return null;
            case JsonValueKind.String when column.Type != "BLOB" || value.TryGetBytesFromBase64(out _):
                return value.GetString();
            case not JsonValueKind.String when column.Type != "BLOB":
                return value.GetRawText();
            default:
                faults.Add(new SpecFault(pointer, "Must be a base64-encoded image."));
                return null;
        }
    }
}
