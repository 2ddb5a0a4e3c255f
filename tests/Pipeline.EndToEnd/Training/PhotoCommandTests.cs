using System.Globalization;
using System.Text.Json.Nodes;
using Pipeline.EndToEnd.Cli;
using Pipeline.EndToEnd.Samples;
using Pipeline.Training;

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
    [Trait("Tier", "Long")]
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

    [Fact]
    [Trait("Tier", "Long")]
    public async Task EachCommand_OnAFolderWithOtherFiles_ShowsTheSameAccount()
    {
        await File.WriteAllTextAsync(_sample.Folder["signs", "train", "up", "IMG_1.HEIC"], "");
        var photo = await File.ReadAllBytesAsync(_sample.Folder["signs", "train", "up", "0.jpg"]);
        await File.WriteAllBytesAsync(_sample.Folder["signs", "train", "up", "cut.jpg"], photo[..^40]);
        string[][] commands =
        [
            ["upload", "signs/", "signs"], ["query", "select count(*) from 'signs/'"],
            ["train", "signs/", "--epochs", "1", "--skip-corrupt"], ["evaluate", "signs", "signs/"], ["predict", "signs", "signs/"],
        ];

        foreach (var command in commands)
        {
            var said = (await _sample.RunAsync(command)).Error;
            Assert.Contains("signs/: used 90 files, skipped 1 file, and cannot read 1 file.", said, StringComparison.Ordinal);
            Assert.Matches(@"Skipped 'train/up/IMG_1\.HEIC'\. .*magick mogrify -format jpg \*\.HEIC", said);
            Assert.Contains("Cannot read 'train/up/cut.jpg'. The file is a corrupt JPEG.", said, StringComparison.Ordinal);
        }

        Assert.Contains(
            "There is no prediction for 1 image that cannot be read. 'train/up/cut.jpg' is a corrupt JPEG.",
            (await RunAsync("predict signs signs/")).Error, StringComparison.Ordinal);
        Assert.Contains(
            ",0.jpg,", (await RunAsync("predict signs signs/train/up/0.jpg --drop-inputs --output csv")).Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Train_WithLabelsInATable_LearnsFromThePhotos_AlsoAfterAQuery()
    {
        var photos = Directory.GetFiles(_sample.Folder["signs", "val"], "*.jpg", SearchOption.AllDirectories);
        var rows = photos.Skip(1)
            .Select(photo => $"{Path.GetRelativePath(_sample.Folder["signs"], photo)},{Directory.GetParent(photo)!.Name}");
        await File.WriteAllLinesAsync(_sample.Folder["signs", "val", "labels.csv"], ["photo,direction", "gone.jpg,up", .. rows]);

        var first = await RunAsync("train signs/val --label direction --epochs 1");
        await _sample.RunAsync("query", "create table labelled as from 'signs/val' where direction is not null and file is not null");
        var second = await RunAsync("train labelled --label direction --epochs 1");

        Assert.Contains("signs/val: used 30 files, skipped 1 file", first.Error, StringComparison.Ordinal);
        Assert.Contains("there is no photo for 1 row of labels.csv: 'gone.jpg'.", first.Error, StringComparison.Ordinal);
        Assert.All([first, second], one => Assert.Contains("predicts direction from image", one.Out, StringComparison.Ordinal));
    }

    [Fact]
    public async Task Train_WithAClassOfPhotosThatCannotBeRead_Fails()
    {
        Directory.CreateDirectory(_sample.Folder["signs", "train", "down"]);
        await File.WriteAllTextAsync(_sample.Folder["signs", "train", "down", "1.heic"], "");

        var outcome = await PipelineCommand.RunAsync(_sample.Folder.Path, "train", "signs/");

        Assert.Contains("No photo of the class 'down' can be used", outcome.Error, StringComparison.Ordinal);
        Assert.Contains("mogrify", outcome.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Plan_WithWeightsOfAnotherNetwork_RejectsThem()
    {
        await File.WriteAllBytesAsync(
            _sample.Folder["w.safetensors"], SafeTensors.Write([("conv1.weight", [2], new float[2])], new Dictionary<string, string>()));
        await File.WriteAllTextAsync(_sample.Folder["job.json"], """
            { "kind": "training", "name": "signs", "model": { "preset": "resnet18", "weights": "weights/w.safetensors" },
              "data": { "dataset": "signs", "label": "label", "image": { "column": "image", "width": 32, "height": 32, "channels": 3 } } }
            """);
        await RunAsync("upload signs/ signs");
        await RunAsync("upload w.safetensors weights");

        var outcome = await PipelineCommand.RunAsync(_sample.Folder.Path, "plan", "job.json");

        Assert.Contains("No tensors fit 'conv1.weight' (64 × 3 × 7 × 7)", outcome.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("signs/train/up --model resnet18", "no classes")]
    [InlineData("signs/ --model resnet18 --weights resnet18.pth", "There is no file resnet18.pth")]
    public async Task Train_OnWhatItCannotUse_SaysWhatToDo(string arguments, string expected)
    {
        var outcome = await PipelineCommand.RunAsync(_sample.Folder.Path, ["train", .. arguments.Split(' ')]);

        Assert.Contains(expected, outcome.Error, StringComparison.Ordinal);
    }

    private Task<PipelineCommand.Outcome> RunAsync(string line) => _sample.RunAsync(line.Split(' '));
}
