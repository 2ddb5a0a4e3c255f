using Pipeline.Embedded.Cli;
using Pipeline.Embedded.Cli.Uploads;
using Pipeline.Storage;
using Pipeline.Tests.Storage;
using SkiaSharp;

namespace Pipeline.Tests.Cli;

/// <summary>Every file of a folder is used, or is named with the reason.</summary>
public sealed class FileAccountTests : IDisposable
{
    private static readonly string[] s_folders = ["", "", "cats/", "dogs/", "train/cats/", "val/dogs/deep/", "_old/", ".cache/", "day=1/"];
    private static readonly string[] s_prefixes = ["", "", "", "", "_DSC", "."];
    private static readonly string[] s_photos = [".png", ".png", ".JPG", ".jfif", ".heic", ".avif", ".cut.png", ".empty.jpg"];
    private static readonly string[] s_others = [".csv", ".json", ".txt", ".log", ".nc", ".npy", ".md", ".grib", ""];

    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task RandomFolders_UsedAndNamedFiles_AreAllFiles_AndTheUsedOnesAreInTheTable()
    {
        var random = new Random(TestTier.Seed(1));
        var (ofPhotos, ofOthers) = (0, 0);
        for (var number = 0; number < TestTier.Count(gate: 150, inLongRun: 3_000); number++)
        {
            var paths = WriteRandomFolder($"{number}", random);
            var source = random.Next(4) == 0 ? $"{number}/*" : $"{number}";
            if (TryRead(source, asTable: random.Next(2) == 0) is not { } local) continue;

            var account = local.Account;
            var named = account.Issues.SelectMany(issue => paths.Where(path => Covers(issue.Path, path)));
            Assert.Equal(paths.Order(), account.Used.Concat(named).Order());
            var shown = string.Join('\n', account.Describe(source, namesAll: true));
            Assert.All(account.Issues, issue => Assert.Contains($"'{issue.Path}'", shown, StringComparison.Ordinal));
            Assert.All(account.Issues, issue => Assert.Contains(issue.Explanation, shown, StringComparison.Ordinal));
            if (local.Photos is null)
            {
                ofOthers++;
                Assert.Equal(account.Used.Order(), local.Files.Select(file => RelativePath($"{number}", file.FullPath)).Order());
                continue;
            }

            ofPhotos++;
            var unreadable = account.Issues.Where(issue => issue.Kind == FileIssueKind.Flagged).Select(issue => issue.Path).ToList();
            var stored = (await RowsOfAsync(local)).ConvertAll(row => (string)row["file"]);
            Assert.Equal(account.Used.Concat(unreadable).Order(), stored.Order());
            Assert.Equal(stored.Where(path => path.Contains(".cut.") || path.Contains(".empty.")), unreadable);
        }

        Assert.All([ofPhotos, ofOthers], count => Assert.InRange(count, 5, int.MaxValue));

        static bool Covers(string named, string path) =>
            named.EndsWith('/') ? path.StartsWith(named, StringComparison.Ordinal) : named == path;
    }

    [Theory]
    [InlineData("a.png cats/b.png cats/_DSC1.JPG", "a.png=, cats/_DSC1.JPG=cats, cats/b.png=cats")]
    [InlineData("a.png train/cats/b.png", "a.png=, train/cats/b.png=cats")]
    public async Task Photos_BesideSubfolders_AreRowsWithoutALabel(string files, string expected)
    {
        foreach (var file in files.Split(' ')) Write($"set/{file}");

        Assert.Equal(expected, await LabelsOfAsync("set"));
    }

    [Theory]
    [InlineData("id,label\n1,x\n2,y\n", "images/1.png=x, images/2.png=y, images/3.png=")]
    [InlineData("label,image\n1,3.png\n1,data\\images\\1.png\n2,9.png\n", "images/3.png=1, images/1.png=1, =2, images/2.png=")]
    public async Task Labels_InATable_AreJoinedByTheColumnThatNamesThePhotos(string table, string expected)
    {
        foreach (var number in new[] { 1, 2, 3 }) Write($"set/images/{number}.png");
        await File.WriteAllTextAsync(_folder["set", "labels.csv"], table);

        Assert.Equal(expected, await LabelsOfAsync("set"));
    }

    [Fact]
    public async Task Labels_OfPhotosWithEqualNames_GoToTheFolderOfTheirTable_OrAreRejected()
    {
        foreach (var file in new[] { "train/1.png", "train/2.png", "test/1.png", "test/2.png" }) Write($"set/{file}");
        await File.WriteAllTextAsync(_folder["set", "train.csv"], "name,label\n1.png,x\n2.png,y\n");
        Assert.Equal("train/1.png=x, train/2.png=y, test/1.png=, test/2.png=", await LabelsOfAsync("set"));

        File.Move(_folder["set", "train.csv"], _folder["set", "labels.csv"]);

        var error = Assert.Throws<CliException>(() => LocalDataset.Read("set", _folder.Path));
        Assert.Equal("'1.png' in labels.csv may be any of 'test/1.png', 'train/1.png'.", error.Fault.Detail);
    }

    [Fact]
    public async Task Labels_InUnderscoredTablesOfSplitFolders_AreUsed_AndTheSplitsKept()
    {
        foreach (var split in new[] { "test", "train" })
        {
            foreach (var name in new[] { "1.png", "2.png" }) Write($"set/{split}/{name}");
            await File.WriteAllTextAsync(_folder["set", split, "_classes.csv"], "filename,label\n1.png,x\n2.png,y\n");
        }

        Assert.Equal("test/1.png=x, test/2.png=y, train/1.png=x, train/2.png=y", await LabelsOfAsync("set"));
        Assert.Equal(["test", "train"], LocalDataset.Read("set", _folder.Path).Photos!.Splits());
    }

    private static async Task<List<Dictionary<string, object>>> RowsOfAsync(LocalDataset local)
    {
        await using var file = File.OpenRead(Assert.Single(local.Files).FullPath);
        return [.. (await Parquet.Serialization.ParquetSerializer.DeserializeUntypedAsync(file)).Data];
    }

    private async Task<string> LabelsOfAsync(string source) =>
        string.Join(", ", (await RowsOfAsync(LocalDataset.Read(source, _folder.Path)))
        .Select(row => $"{row.GetValueOrDefault("file")}={row.GetValueOrDefault("label")}"));

    private string RelativePath(string folder, string full) => LocalDataset.DataFile.PathOf(_folder[folder], full);

    // A folder without any data is rejected as a whole.
    private LocalDataset? TryRead(string source, bool asTable)
    {
        try
        {
            return asTable ? LocalDataset.ReadTable(source, _folder.Path) : LocalDataset.Read(source, _folder.Path);
        }
        catch (CliException e) when (!e.Fault.Detail.StartsWith("Cannot read", StringComparison.Ordinal))
        {
            return null;
        }
    }

    private List<string> WriteRandomFolder(string name, Random random)
    {
        string[] extensions = [.. random.GetItems(s_photos, random.Next(5)), .. random.GetItems(s_others, random.Next(1, 3))];
        var paths = Enumerable.Range(0, random.Next(1, 14)).Select(i => $"{Any(s_folders)}{Any(s_prefixes)}f{i}{Any(extensions)}").ToList();
        paths.ForEach(path => Write($"{name}/{path}"));
        return paths;

        string Any(string[] choices) => choices[random.Next(choices.Length)];
    }

    private void Write(string path)
    {
        using var bitmap = new SKBitmap(9, 9);
        bitmap.Erase(SKColors.Teal);
        var photo = bitmap.Encode(
            path.EndsWith(".png", StringComparison.Ordinal) ? SKEncodedImageFormat.Png : SKEncodedImageFormat.Jpeg, 90);
        var bytes = PhotoFiles.IsReadable(path) ? photo.ToArray() : "a\nb\n"u8.ToArray();
        if (path.Contains(".cut.")) bytes = bytes[..^24];
        var full = _folder[path.Split('/')];
        Directory.CreateDirectory(Path.GetDirectoryName(full)!);
        File.WriteAllBytes(full, path.Contains(".empty.") ? [] : bytes);
    }
}
