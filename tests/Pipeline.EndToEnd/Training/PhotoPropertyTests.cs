using Pipeline.EndToEnd.Fixtures;
using Pipeline.Tests.Storage;
using Pipeline.Training;

namespace Pipeline.EndToEnd.Training;

/// <summary>Decoding of each format, transparency, turning, resizing and cropping, beside Pillow.</summary>
public sealed class PhotoPropertyTests
{
    [Fact]
    public async Task Pixels_OfRandomPhotosInEachOrientation_AreWithinOneOfPillows()
    {
        using var folder = new TemporaryFolder();
        var count = TestTier.Count(gate: 160, inLongRun: 1_000);
        await PythonScript.RunAsync("Training/photos.py", folder.Path, $"{TestTier.Seed(1)}", $"{count}");
        var photos = Directory.GetFiles(folder.Path, "*.photo");

        Assert.Equal(count, photos.Length);
        Assert.All(photos, photo =>
        {
            var numbers = Array.ConvertAll(Path.GetFileNameWithoutExtension(photo).Split('-'), int.Parse);
            var image = new ImageSpec("image", numbers[1], numbers[2], 3) { Preprocessing = new(Exif: true, Resize: numbers[3]) };
            var (actual, expected) = (new List<byte>(), File.ReadAllBytes(Path.ChangeExtension(photo, "planes")));
            ImageCodec.AddTo(actual, File.ReadAllBytes(photo), image);
            Assert.Equal(expected.Length, actual.Count);
            Assert.InRange(expected.Zip(actual, (theirs, ours) => Math.Abs(theirs - ours)).Max(), 0, 1);
        });
    }
}
