using System.Text.Json;
using Pipeline.Training;

namespace Pipeline.Tests.Training;

/// <summary>Rows that a model cannot be asked about are refused with what is wrong with them.</summary>
[Collection(TorchTests.Name)]
public sealed class PredictionServiceTests(PublishedMoons moons) : IClassFixture<PublishedMoons>
{
    [Theory]
    [InlineData("""{ "x": 1 }""", "The row is missing 'y' (")]
    [InlineData("""{ "x": 1, "y": "high" }""", "does not match the type")]
    [InlineData("""{ "x": 1, "y": "inf" }""", "Row 0: feature 'y' is Infinity.")]
    [InlineData("""{ "x": 1, "y": [2] }""", "scalar value")]
    [InlineData("""[1, 2]""", "a JSON object")]
    [InlineData("""{ "rows": [] }""", "rows, not 0.")]
    [InlineData("""{ "rows": [3] }""", "A row must be a JSON object")]
    public async Task Predict_RowThatDoesNotFit_SaysWhy(string body, string says)
    {
        using var json = JsonDocument.Parse(body);

        var thrown = await Assert.ThrowsAsync<SpecException>(() => moons.Training.Get<PredictionService>().PredictAsync("moons", null, json.RootElement, CancellationToken.None));

        Assert.Contains(says, thrown.Message, StringComparison.Ordinal);
    }
}
