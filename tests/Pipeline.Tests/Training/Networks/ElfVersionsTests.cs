using Pipeline.Tests.Storage;
using Pipeline.Training;

namespace Pipeline.Tests.Training;

/// <summary>The fix for distributions whose C++ runtime lacks a symbol version that TorchSharp's library names and never uses.</summary>
public class ElfVersionsTests
{
    private const string Missing = "GLIBCXX_3.4.32";

    private static string Library
    {
        get
        {
            Assert.SkipUnless(OperatingSystem.IsLinux(), "ELF libraries are Linux's.");
            return Directory.EnumerateFiles(AppContext.BaseDirectory, "libLibTorchSharp.so", SearchOption.AllDirectories).First();
        }
    }

    [Fact]
    public void Needs_OfTorchSharp_NameTheVersionAndTheOneSymbolBoundToIt()
    {
        var elf = new ElfVersions(File.ReadAllBytes(Library));

        var need = Assert.Single(elf.Needs(), n => n.Version == Missing);
        Assert.Equal("libstdc++.so.6", need.Library);
        Assert.False(need.IsWeak);
        Assert.Equal(["_ZSt21ios_base_library_initv"], elf.SymbolsOf(need));
    }

    [Fact]
    public void Weaken_OneEntry_ChangesItsFlagAndNothingElse()
    {
        var image = File.ReadAllBytes(Library);
        var elf = new ElfVersions(image);
        var need = elf.Needs().Single(n => n.Version == Missing);

        var patched = elf.Weaken([need]);

        var changed = Enumerable.Range(0, image.Length).Where(i => image[i] != patched[i]).ToList();
        Assert.Equal([(int)need.FlagsAt], changed);
        Assert.True(new ElfVersions(patched).Needs().Single(n => n.Version == Missing).IsWeak);
        Assert.Equal(elf.Needs().Count, new ElfVersions(patched).Needs().Count);
    }

    [Fact]
    public void Patched_Twice_MakesOneCopyInWhichOnlyTheUnusedVersionIsWeak()
    {
        var cache = Directory.CreateTempSubdirectory("pipeline-test-").FullName;
        try
        {
            var first = TorchLibrary.Patched(Library, cache);
            var written = File.GetLastWriteTimeUtc(first);
            var second = TorchLibrary.Patched(Library, cache);

            Assert.Equal(first, second);
            Assert.Equal(written, File.GetLastWriteTimeUtc(second));
            Assert.StartsWith(cache, first, StringComparison.Ordinal);
            Assert.Equal([Missing], new ElfVersions(File.ReadAllBytes(first)).Needs().Where(n => n.IsWeak).Select(n => n.Version));
        }
        finally
        {
            Directory.Delete(cache, recursive: true);
        }
    }

    [Fact]
    public void Load_ACopyThatNeedsAMissingVersionForUsedSymbols_NamesThatVersion()
    {
        using var folder = new TemporaryFolder();
        var image = File.ReadAllBytes(Library);
        "GLIBCXX_9.9.99"u8.CopyTo(image.AsSpan(image.AsSpan().IndexOf("GLIBCXX_3.4.21"u8)));
        File.WriteAllBytes(folder["libNewer.so"], image);
        TorchLibrary.EnsureLoaded();

        var refused = Assert.Throws<DllNotFoundException>(() => NativeLoader.Load(TorchLibrary.Patched(folder["libNewer.so"], folder["cache"])));

        Assert.Contains("GLIBCXX_9.9.99", refused.Message, StringComparison.Ordinal);
        Assert.DoesNotContain(Missing, refused.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(10)]
    [InlineData(64)]
    [InlineData(500)]
    public void Read_NoLibrary_IsRefused(int length) =>
        Assert.Throws<InvalidDataException>(() => new ElfVersions(new byte[length]));
}
