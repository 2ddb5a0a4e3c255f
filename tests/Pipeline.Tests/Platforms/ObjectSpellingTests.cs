using System.Text;
using Pipeline.Storage;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Platforms;

/// <summary>Two names never stand for one object of a directory store, whatever its file system takes for the same name.</summary>
public sealed class ObjectSpellingTests : IDisposable
{
    private const string Container = "things";

    private static readonly string[] s_folders = ["sales", "Sales", "SALES", "caf\u00e9", "cafe\u0301", "CAF\u00c9"];
    private static readonly string[] s_files = ["a.csv", "A.csv", "a.CSV", "in/b", "In/b"];

    private readonly TemporaryFolder _folder = new();
    private readonly DirectoryObjectStore _store;

    public ObjectSpellingTests() => _store = new DirectoryObjectStore(_folder.Path);

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task RandomWritesAndDeletions_OfSimilarNames_EqualADictionaryOrAreRejected()
    {
        var random = new Random(TestTier.Seed(76));
        var expected = new SortedDictionary<string, string>(StringComparer.Ordinal);
        for (var step = 0; step < TestTier.Count(gate: 150, inLongRun: 1_500); step++)
        {
            var path = RandomPath();
            if (random.Next(2) == 0) Assert.Equal(expected.Remove(path), await _store.DeleteAsync(Container, path, default));
            else if (await TryWriteAsync(path, $"{step}", expected.Count > 0)) expected[path] = $"{step}";

            path = RandomPath();
            var folder = path[..(path.IndexOf('/') + 1)];
            Assert.Equal(expected.GetValueOrDefault(path), await ReadAsync(path));
            Assert.Equal(expected.ContainsKey(path), await _store.FindAsync(Container, path, default) is not null);
            Assert.Equal(expected.ContainsKey(path), _store.LocalPath(Container, path) is not null);
            Assert.Equal(expected.Keys.Where(key => key.StartsWith(folder, StringComparison.Ordinal)), await ListAsync(folder));
            Assert.Equal(expected.Keys, await ListAsync(""));
        }

        string RandomPath() => $"{s_folders[random.Next(s_folders.Length)]}/{s_files[random.Next(s_files.Length)]}";
    }

    [Fact]
    public async Task Write_BesideAnEmptyFolderInAnotherCase_Succeeds()
    {
        Directory.CreateDirectory(_folder[Container, "sales", "month=1"]);

        Assert.True(await TryWriteAsync("Sales/a.csv", "new", mayConflict: false));

        Assert.Equal(["Sales/a.csv"], await ListAsync(""));
    }

    private async Task<bool> TryWriteAsync(string path, string content, bool mayConflict)
    {
        try
        {
            await _store.WriteAsync(Container, path, new MemoryStream(Encoding.UTF8.GetBytes(content)), WriteCondition.None, default);
            return true;
        }
        catch (InvalidObjectNameException e) when (mayConflict && Directory.Exists(_folder[Container.ToUpperInvariant()]))
        {
            Assert.Contains("this file system", e.Message, StringComparison.Ordinal);
            return false;
        }
    }

    private async Task<string?> ReadAsync(string path) =>
        await _store.TryReadAllAsync(Container, path, default) is { } bytes ? Encoding.UTF8.GetString(bytes) : null;

    private async Task<List<string>> ListAsync(string prefix) =>
        await _store.ListAsync(Container, prefix, default).Select(file => file.Path).ToListAsync();
}
