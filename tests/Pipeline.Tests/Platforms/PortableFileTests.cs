using System.Text;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Platforms;

/// <summary>Files that are open twice. Only Windows has sharing rules that can fail these tests.</summary>
public sealed class PortableFileTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public PortableFileTests() => File.WriteAllText(Held, "old");

    private string Held => _folder["held.txt"];

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Read_WhileAnotherProgramWrites_GivesTheContent()
    {
        using var excel = new FileStream(Held, FileMode.Open, FileAccess.ReadWrite, FileShare.Read);

        Assert.Equal("old", PortableFile.ReadAllText(Held));
        Assert.Equal(["old"], PortableFile.ReadAllLines(Held));
        Assert.Equal("old"u8.ToArray(), PortableFile.ReadAllBytes(Held));
        Assert.Equal("old"u8.ToArray(), await PortableFile.ReadAllBytesAsync(Held));
    }

    [Fact]
    public void Delete_WhileItIsRead_LeavesTheReaderItsContent()
    {
        using (var reader = PortableFile.OpenText(Held))
        {
            PortableFile.Delete(Held);
            Assert.Equal("old", reader.ReadToEnd());
        }

        Assert.False(File.Exists(Held));
    }

    [Fact]
    public async Task Replace_WhileItIsReadInALoop_NeverFailsEitherSide()
    {
        using var done = new CancellationTokenSource();
        var reading = Task.Run(() =>
        {
            while (!done.IsCancellationRequested) Assert.Matches("^(old|new [0-9]+)$", PortableFile.ReadAllText(Held));
        });

        try
        {
            for (var version = 0; version < 30; version++) AtomicFile.Write(Held, Encoding.UTF8.GetBytes($"new {version}"));
        }
        finally
        {
            await done.CancelAsync();
            await reading;
        }

        Assert.Equal("new 29", File.ReadAllText(Held));
        Assert.Equal([Held], Directory.GetFiles(_folder.Path));
    }

    [Fact]
    public void CreateSparse_WrittenAtAnOffset_ReadsAsZerosBefore()
    {
        using (var handle = PortableFile.CreateSparse(_folder["sparse"])) RandomAccess.Write(handle, "end"u8, 100_000);

        Assert.Equal([.. new byte[100_000], .. "end"u8], PortableFile.ReadAllBytes(_folder["sparse"]));
    }

    [Fact]
    public void OwnerOnly_ANewFileAndFolder_ArePrivate()
    {
        OwnerOnly.CreateFile(_folder["key"]).Dispose();
        OwnerOnly.CreateFolder(_folder["parent", "keys"]);

        Assert.True(OwnerOnly.IsPrivate(_folder["key"]));
        Assert.True(OwnerOnly.IsPrivate(_folder["parent", "keys"]));
    }

    [Fact]
    public void Restrict_AFileThatAllMayRead_MakesItPrivate()
    {
        // Wine adds the rules of a file's folder even to a list that forbids inheriting.
        OwnerOnly.CreateFolder(_folder["keys"]);
        var key = _folder["keys", "key"];
        File.WriteAllText(key, "secret");
        FileAccessRights.OpenToAll(key);
        Assert.False(OwnerOnly.IsPrivate(key));

        Assert.True(OwnerOnly.Restrict(key));

        Assert.True(OwnerOnly.IsPrivate(key));
        Assert.Equal("secret", File.ReadAllText(key));
    }
}
