using System.Text.Json;
using Pipeline.Storage;
using Pipeline.Training;
using SkiaSharp;

namespace Pipeline.Tests.Training;

/// <summary>A model keeps the preprocessing that it was trained with, and a corrupt photo is named or counted.</summary>
public sealed class PhotoTests : IDisposable
{
    // The EXIF segment of a JPEG that viewers turn clockwise.
    private static readonly byte[] s_clockwise =
        Convert.FromHexString("FFE100224578696600004D4D002A00000008000101120003000000010006000000000000");

    private readonly LocalTraining _training = new();

    public PhotoTests() => _training.Write("photos", """
        select unhex(case when i in (7, 9) then 'ffd8ffe000' when i % 2 = 0 then repeat('ffffffff00000000', 8)
                          else repeat('ff', 32) || repeat('00', 32) end) as image,
               if(i % 2 = 0, 'left', 'top') as label, 'all/' || i || '.jpg' as file
        from range(60) r(i)
        """);

    [Theory]
    [Trait("Tier", "Full")]
    [InlineData("", "top")]
    [InlineData(""", "resize": 8, "mean": [0.5], "std": [0.25] """, "top")]
    [InlineData(""", "exif": false """, "left")]
    public async Task Predict_APhotoThatIsStoredSideways_TurnsItAsTheModelSays(string fields, string expected)
    {
        await _training.PublishAsync(Spec(""", "skipCorrupt": true """ + fields));

        var request = JsonSerializer.SerializeToElement(new { rows = new[] { new { image = Sideways() } } });
        var answer = await _training.Get<PredictionService>().PredictAsync("sides", null, request, default);

        Assert.Equal(expected, answer.Predictions[0].Label);
    }

    [Fact]
    public void Decode_ForAModelOfAnEarlierVersion_IgnoresTheOrientation()
    {
        var stored = JsonSerializer.Deserialize<ImageSpec>("""{"column":"image","width":8,"height":8,"channels":1}""", ModelStore.Json)!;
        var pixels = new List<byte>();

        ImageCodec.AddTo(pixels, Sideways(), stored);

        Assert.Equal((true, false), (pixels[56] > 127, pixels[7] > 127));
    }

    [Fact]
    public async Task CorruptPhoto_IsNamedByItsFile_OrSkippedAndCounted()
    {
        var error = await _training.RefusedAsync(Spec(""));
        var (job, _) = await _training.PublishAsync(Spec(""", "skipCorrupt": true """), "again");

        Assert.Contains("the image 'all/7.jpg' is a corrupt", error.Message, StringComparison.Ordinal);
        Assert.Equal(58, job.Index.TrainingCount() + job.Index.ValidationCount());
        var metrics = await _training.Store.ReadAllAsync(ModelFiles.Container, "sides/1/" + ModelFiles.Metrics, default);
        var warnings = JsonSerializer.Deserialize<ModelMetrics>(metrics, ModelStore.Json)!.Warnings!;
        Assert.Contains(warnings, warning => warning.StartsWith("Skipped 2 images that cannot be read. Row 7", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Class_WhoseImagesAreAllSkipped_FailsTheTraining()
    {
        var spec = Spec(""", "skipCorrupt": true """).Replace(
            "\"label\": \"label\"", "\"label\": \"if(octet_length(image) = 5, 'lost', label)\"", StringComparison.Ordinal);

        var error = await _training.RefusedAsync(spec);

        Assert.Contains("No training image of the class 'lost' can be read. Skipped 2 images", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task FineTuning_TakesThePreprocessingOfItsModel()
    {
        await _training.PublishAsync(Spec(""", "skipCorrupt": true, "resize": 9, "mean": [0.5] """));

        var steps = (await _training.PlanAsync(Spec("", """{ "from": "sides" }"""))).Spec.Data.Image!.Preprocessing!;

        Assert.Equal((9, 0.5f), (steps.Resize, steps.MeanOf(0)));
    }

    [Theory]
    [InlineData(""", "resize": 7 """, "/data/image/resize")]
    [InlineData(""", "mean": "imagenet" """, "/data/image/mean")]
    [InlineData(""", "std": [58.4] """, "/data/image/std")]
    public void Spec_WithStepsThatDoNotFitItsImage_IsRefused(string fields, string path) =>
        Assert.Equal(path, Assert.Single(Assert.Throws<SpecException>(() => LocalTraining.Read(Spec(fields))).Faults).Pointer);

    public void Dispose() => _training.Dispose();

    private static string Spec(string fields, string model = "\"logistic\"") => $$"""
        { "kind": "training", "name": "sides", "model": {{model}}, "epochs": 1, "batchSize": 8,
          "optimizer": { "type": "adam", "learningRate": 0.1 },
          "data": { "dataset": "photos", "label": "label", "image": { "column": "image", "width": 8, "height": 8 {{fields}} } } }
        """;

    // Its left half is white, which viewers show at the top.
    private static byte[] Sideways()
    {
        using var bitmap = new SKBitmap(16, 16);
        bitmap.Erase(SKColors.Black);
        bitmap.Erase(SKColors.White, new SKRectI(0, 0, 8, 16));
        var jpeg = bitmap.Encode(SKEncodedImageFormat.Jpeg, 95).ToArray();
        return [.. jpeg[..2], .. s_clockwise, .. jpeg[2..]];
    }
}
