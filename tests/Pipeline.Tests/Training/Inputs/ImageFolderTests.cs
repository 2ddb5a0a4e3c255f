using Pipeline.Embedded.Cli.Uploads;
using Pipeline.Tests.Storage;
using SkiaSharp;

namespace Pipeline.Tests.Training;

/// <summary>A folder with a folder of images for each class is a dataset that a network learns from.</summary>
[Collection(TorchTests.Name)]
public sealed class ImageFolderTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly LocalTraining _training = new();

    public void Dispose()
    {
        _training.Dispose();
        _folder.Dispose();
    }

    [Fact]
    public async Task Read_AFolderForEachClass_GivesImagesAndLabels()
    {
        for (var i = 0; i < 24; i++)
            Draw(i % 2 == 0 ? "cats" : "dogs/small", $"{i:D2}.{(i % 3 == 0 ? "jpg" : "PNG")}", 20 + i, (byte)(i % 2 == 0 ? 10 : 240));
        File.WriteAllText(_folder["pets", "cats", "notes.txt"], "");

        var local = LocalDataset.Read("pets", _folder.Path);

        Assert.Equal(["cats/notes.txt"], local.Account.Skipped);
        var file = Assert.Single(local.Files);
        Directory.CreateDirectory(Path.GetDirectoryName(_training.Path("datasets", "pets", "x"))!);
        File.Copy(file.FullPath, _training.Path("datasets", "pets", file.Path));
        var job = await _training.StartAsync("""
            { "kind": "training", "name": "pets", "data": { "dataset": "pets", "image": { "column": "image", "width": 8, "height": 8 }, "label": { "column": "label", "names": ["cats", "dogs"] }, "validation": 0.2 },
              "model": "logistic", "loss": "cross-entropy", "batchSize": 4, "options": { "slices": 1 }, "workers": 1 }
            """);
        var samples = await _training.SamplesAsync(job, 0);
        Assert.Equal(job.Index.TrainingCount(), samples.Count);
        Assert.All(samples.Labels.Index(), label => Assert.InRange(samples.Pixels[(label.Index * 64) + 20], label.Item == 0 ? 0 : 230, label.Item == 0 ? 20 : 255));
    }

    [Theory]
    [InlineData("test/cats train/cats train/dogs/small", "cats cats dogs", "test train train")]
    [InlineData("test train/cats", "- cats", "test train")]
    [InlineData("test train", "- -", "test train")]
    [InlineData("car/red train/fast", "car train", null)]
    [InlineData(".", "-", null)]
    public async Task Read_SplitsAndFlatFolders_GiveTheClassOrNone(string folders, string labels, string? splits)
    {
        foreach (var folder in folders.Split(' '))
            Draw(folder, "1.png", 4, 0);

        await using var file = File.OpenRead(Assert.Single(LocalDataset.Read("pets", _folder.Path).Files).FullPath);
        var rows = (await Parquet.Serialization.ParquetSerializer.DeserializeUntypedAsync(file)).Data;

        Assert.Equal(labels, string.Join(' ', rows.Select(row => row.GetValueOrDefault("label") ?? "-")));
        Assert.Equal(splits, rows[0].ContainsKey("split") ? string.Join(' ', rows.Select(row => row["split"])) : null);
    }

    [Fact]
    public void Read_APictureAmongOtherFiles_IsNoDataset()
    {
        Draw(".", "logo.png", 4, 0);
        File.WriteAllText(_folder["pets", "genes.fasta"], ">a");

        Assert.Equal("genes.fasta", Assert.Single(LocalDataset.Read("pets", _folder.Path).Files).Path);
    }

    private void Draw(string folder, string name, int size, byte grey)
    {
        using var bitmap = new SKBitmap(size, size + 3, SKColorType.Rgba8888, SKAlphaType.Opaque);
        bitmap.Erase(new SKColor(grey, grey, grey));
        Directory.CreateDirectory(_folder["pets", folder]);
        File.WriteAllBytes(_folder["pets", folder, name], bitmap.Encode(name.EndsWith("jpg", StringComparison.Ordinal) ? SKEncodedImageFormat.Jpeg : SKEncodedImageFormat.Png, 95).ToArray());
    }
}
