using System.Runtime.InteropServices;
using Pipeline.EndToEnd.Fixtures;
using Pipeline.Tests.Storage;
using Pipeline.Training;

namespace Pipeline.EndToEnd.Training;

/// <summary>Files of weights, as PyTorch and Hugging Face save them.</summary>
public sealed class WeightFileTests
{
    [Fact]
    public async Task Checkpoints_OfPyTorch_GiveItsValues_AndRunNothing()
    {
        using var folder = new TemporaryFolder();
        await PythonScript.RunWithPyTorchAsync("Training/weights.py", folder.Path);
        var expected = MemoryMarshal.Cast<byte, float>(await File.ReadAllBytesAsync(folder["values"])).ToArray();
        var files = Directory.GetFiles(folder.Path, "*.pth");

        Assert.Equal(5, files.Length);
        Assert.All(files, path =>
        {
            using var file = File.OpenRead(path);
            Assert.True(TorchCheckpoint.Is(file));
            var tensors = TensorNames.AsInTorchVision(TorchCheckpoint.Open(file));
            Assert.Equal([4, 3, 3, 3], tensors["conv1.weight"].Shape);
            Assert.Equal(expected, tensors.OrderBy(one => one.Key, StringComparer.Ordinal).SelectMany(one => one.Value.Read()));
        });
        Assert.Contains("other objects than tensors", ErrorOf("effect.bad"), StringComparison.Ordinal);
        Assert.False(Directory.Exists(folder["ran"]));
        Assert.Contains("model.state_dict()", ErrorOf("whole.bad"), StringComparison.Ordinal);
        Assert.Contains("truncated", ErrorOf("cut.bad"), StringComparison.Ordinal);

        string ErrorOf(string name) =>
            Assert.Throws<InvalidDataException>(() => TorchCheckpoint.Open(new MemoryStream(File.ReadAllBytes(folder[name])))).Message;
    }

    [Theory]
    [InlineData("resnet.embedder.embedder.normalization.running_var", "bn1.running_var")]
    [InlineData("resnet.encoder.stages.1.layers.0.layer.2.convolution.weight", "layer2.0.conv3.weight")]
    [InlineData("encoder.stages.3.layers.0.shortcut.normalization.bias", "layer4.0.downsample.1.bias")]
    [InlineData("classifier.1.weight", "fc.weight")]
    public void Names_OfHuggingFace_BecomeThoseOfTorchVision(string theirs, string expected)
    {
        string[] names = ["resnet.embedder.embedder.convolution.weight", theirs];

        var renamed = TensorNames.AsInTorchVision(names.ToDictionary(name => name, _ => new StoredTensor([], () => [])));

        Assert.Equal(["conv1.weight", expected], renamed.Keys);
    }
}
