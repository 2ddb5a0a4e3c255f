using System.Text.Json;
using Pipeline.Jobs;
using Pipeline.Tests.Storage;
using Pipeline.Training;

namespace Pipeline.Tests.Training;

/// <summary>A column that had only integers in training is never rounded later.</summary>
[Collection(TorchTests.Name)]
public sealed class IntegerFeatureTests : IDisposable
{
    private static readonly CancellationToken s_ct = CancellationToken.None;

    private readonly LocalTraining _training = new();

    public void Dispose() => _training.Dispose();

    [Theory]
    [InlineData("rooms", "DOUBLE")]
    [InlineData("ln(ROOMS + 1.5) * 1e3", "DOUBLE")]
    [InlineData("coalesce(\"rooms\", 0) > 2", "DOUBLE")]
    [InlineData("rooms // 2", "BIGINT")]
    [InlineData("rooms & 1", "BIGINT")]
    [InlineData("hash(rooms)", "BIGINT")]
    [InlineData("rooms.hash()", "BIGINT")]
    [InlineData("length(rooms::varchar)", "BIGINT")]
    public void Widen_AFeature_KeepsTheIntegerOnlyIfItNeedsOne(string feature, string type)
    {
        var data = new DataSpec("d", [new(feature, null)], null, new LabelSpec("y", [], false), null, null, 0.1, true);
        var document = new ModelDocument("m", 1, data, [new("rooms", "BIGINT")], new ModelSpec([]), "mse", 1, Scaling.None);

        Assert.Equal(type, ModelColumns.Widen(document).Columns[0].Type);
    }

    [Fact]
    public async Task PredictAndScore_Fractions_AreUsedOrRefused()
    {
        _training.Write("flats", "select 1 + i % 5 as rooms, i % 7 as storey, 100.5 * (1 + i % 5) as price from range(60) r(i)");
        await _training.PublishAsync("""
            { "kind": "training", "name": "flats", "data": { "dataset": "flats", "features": ["rooms", "storey // 2"], "label": "price" },
              "model": "logistic", "loss": "mse", "epochs": 1 }
            """);
        using var folder = new TemporaryFolder();
        using var duck = new DuckDb();
        duck.Write("from (values (1.6::double, 2::double), (2, 2), (2.4, 2), (2, 2.5)) t(rooms, storey)", folder["rows.parquet"]);
        using var scorer = await _training.Get<IRowScorers>().OpenAsync(
            "flats", null, "said", [new("rooms", "DOUBLE"), new("storey", "DOUBLE")], s_ct);

        await scorer.ScoreAsync(folder["rows.parquet"], folder["scored.parquet"], "snappy", s_ct);
        var predicted = (await PredictAsync((1.6, 2), (2, 2), (2.4, 2))).Predictions.Select(p => p.Value).ToList();

        Assert.Equal(3, predicted.Distinct().Count());
        var scored = duck.Rows($"select said from '{folder["scored.parquet"]}'").ConvertAll(row => (double?)row[0]);
        Assert.All(predicted.Zip(scored), pair => Assert.Equal(pair.First!.Value, pair.Second!.Value, 1e-3));
        Assert.Null(scored[3]);
        var refused = await Assert.ThrowsAsync<SpecException>(() => PredictAsync((2, 2.5)));
        Assert.Contains("'storey' must be an integer", refused.Message, StringComparison.Ordinal);
    }

    private Task<PredictionAnswer> PredictAsync(params (double Rooms, double Storey)[] rows) =>
        _training.Get<PredictionService>().PredictAsync(
            "flats", null,
            JsonSerializer.SerializeToElement(new { rows = rows.Select(r => new { rooms = r.Rooms, storey = r.Storey }) }), s_ct);
}
