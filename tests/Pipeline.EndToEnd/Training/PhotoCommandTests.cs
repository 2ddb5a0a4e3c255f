using System.Globalization;
using System.Text.Json.Nodes;
using Pipeline.EndToEnd.Cli;
using Pipeline.EndToEnd.Samples;

namespace Pipeline.EndToEnd.Training;

/// <summary><c>train</c> and <c>predict</c> on folders of photos.</summary>
[Trait("Tier", "Full")]
public sealed class PhotoCommandTests : IDisposable
{
    private readonly SampleFolder _sample = new();

    public PhotoCommandTests()
    {
        string[] splits = ["train", "val", "test"];
        foreach (var photo in Directory.GetFiles(SampleFolder.Sample("photos", "arrows"), "*.jpg", SearchOption.AllDirectories))
        {
            var split = splits[int.Parse(Path.GetFileNameWithoutExtension(photo), CultureInfo.InvariantCulture) % splits.Length];
            var folder = Directory.CreateDirectory(_sample.Folder["signs", split, Directory.GetParent(photo)!.Name]);
            File.Copy(photo, Path.Combine(folder.FullName, Path.GetFileName(photo)));
        }
    }

    public void Dispose() => _sample.Dispose();

    [Fact]
    public async Task FrozenLayers_OfAFineTuningOnSplitFolders_DoNotTravel_AndGiveTheSameFeatures()
    {
        var first = await RunAsync("train signs/ --model lenet --epochs 1");
        var stored = Directory.GetFiles(_sample.Folder[".pipeline", "store", "models", "signs", "1"], "*.safetensors");
        File.Copy(stored[0], _sample.Folder["w.safetensors"]);

        await RunAsync("train signs/ --model lenet --epochs 1 --batch-size 10 --workers 2 --weights w.safetensors --freeze 11");

        Assert.Contains("rows: 30", first.Out, StringComparison.Ordinal);
        var metrics = await File.ReadAllTextAsync(_sample.Folder[".pipeline", "store", "models", "signs", "2", "metrics.json"]);
        Assert.InRange((long)JsonNode.Parse(metrics)!["epochs"]![0]!["bytes"]!, 1, 10_000);
        var before = (await RunAsync("predict signs/1 signs/test --features --output csv")).Out;
        Assert.Matches("^label,file,feature_0,.*,feature_83\\r?\\n", before);
        Assert.Equal(before, (await RunAsync("predict signs/2 signs/test --features --output csv")).Out);
    }

    [Theory]
    [InlineData("signs/train/up --model resnet18", "no classes")]
    [InlineData("signs/ --model resnet18 --weights resnet18.pth", "safetensors.torch.save_file")]
    public async Task Train_OnWhatItCannotUse_SaysWhatToDo(string arguments, string expected)
    {
        var outcome = await PipelineCommand.RunAsync(_sample.Folder.Path, ["train", .. arguments.Split(' ')]);

        Assert.Contains(expected, outcome.Error, StringComparison.Ordinal);
    }

    private Task<PipelineCommand.Outcome> RunAsync(string line) => _sample.RunAsync(line.Split(' '));
}
