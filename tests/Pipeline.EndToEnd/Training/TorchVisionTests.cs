using System.Security.Cryptography;
using Pipeline.EndToEnd.Fixtures;
using Pipeline.EndToEnd.Samples;

namespace Pipeline.EndToEnd.Training;

/// <summary>Random weights go from torchvision through a fine-tuning on the command line, and back.</summary>
[Trait("Tier", "Long")]
public sealed class TorchVisionTests : IDisposable
{
    private readonly SampleFolder _sample = new();

    public void Dispose() => _sample.Dispose();

    [Theory]
    [InlineData("resnet18")]
    [InlineData("resnet34")]
    [InlineData("resnet50")]
    [InlineData("mobilenet_v2")]
    public async Task Outputs_EqualThoseOfPyTorchAndOnnxRuntime(string network)
    {
        await PythonAsync("make");

        await RunAsync($"train photos/ --model {network} --weights start.safetensors --image-size 64 --epochs 1 --freeze 1");
        await RunAsync("predict photos photos/ --probabilities --drop-inputs --save scores.csv");
        await RunAsync("predict photos photos/ --features --save features.csv");

        await PythonAsync("check");

        Task PythonAsync(string step) =>
            PythonScript.RunWithTorchVisionAsync("Training/vision.py", step, _sample.Folder.Path, network, $"{TestTier.Seed(1)}");
    }

    [Fact]
    public async Task Weights_OfAnyNumberOfWorkers_HaveTheSameBits()
    {
        var photos = SampleFolder.Sample("photos", "arrows");
        await _sample.RunAsync("upload", photos, "arrows");

        foreach (var workers in new[] { 1, 2, 3 })
            await RunAsync($"train arrows --model resnet18 --image-size 32 --epochs 2 --workers {workers}");

        // The header has the version.
        var files = Directory.GetFiles(_sample.Folder[".pipeline", "store", "models"], "*.safetensors", SearchOption.AllDirectories);
        Assert.Equal(3, files.Length);
        Assert.Single(files.Select(file => Convert.ToHexString(SHA256.HashData(File.ReadAllBytes(file).AsSpan(1_000)))).Distinct());
    }

    private async Task RunAsync(string line) => await _sample.RunAsync(line.Split(' '));
}
