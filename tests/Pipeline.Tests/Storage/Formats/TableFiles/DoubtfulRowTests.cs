using Pipeline.Storage;

namespace Pipeline.Tests.Storage.TableFiles;

/// <summary>A file whose rows would be lost, doubled or changed is rejected, and the option that the error names reads it.</summary>
public sealed class DoubtfulRowTests : IDisposable
{
    private const string Part = "part-00001-c000.csv";

    private readonly TaskFolder _folder = TaskFolder.Create();
    private readonly DuckDb _duck = new();

    public void Dispose()
    {
        _duck.Dispose();
        _folder.Dispose();
    }

    [Theory]
    [InlineData("r,s,n\nn,a,10\nn,Total Wine,20\nn,c,5\nn Total,,35\ns,d,1\n", "Line 5 is a subtotal", "keep=totals", "10 20 5 35 1")]
    [InlineData("r,fare,mean,n\na,5,1.5,10\nb,7,2.5,20\nSubtotal,12,2,30\nc,1,1,1\n", "Line 4 is a subtotal", "keep=totals", "10 20 30 1")]
    [InlineData("day,n\n2026-01-01,10\n2026-01-02,20\n,30\n", "total of the rows above", "keep=totals", "10 20 30")]
    [InlineData("day,shop,n\n2026-01-01,a,10\n2026-01-02,b", "may be truncated", "keep=incomplete", "10 null")]
    [InlineData("day,shop,n\n2026-01-01,a,10\n2026-01-02,b,", "may be truncated", "keep=incomplete", "10 null")]
    [InlineData("day,n,,,\n2026-11-01,10,,,\n2026-11-02,20,,,\n2026-11-03,5,,,check\n", "title or rows", "header=1", "10 20 5")]
    public async Task Convert_DoubtfulRows_IsRejectedUntilTheUserDecides(string text, string cause, string option, string expected)
    {
        var error = await Assert.ThrowsAsync<DamagedFileException>(() => ReadAsync("a.csv", text, ""));

        Assert.Contains(cause, error.Message, StringComparison.Ordinal);
        Assert.Contains($"--{option.Split('=')[0]}", error.Message, StringComparison.Ordinal);
        Assert.Equal(expected, await ReadAsync("a.csv", text, option));
    }

    [Theory]
    [InlineData("north Total,,100000")]
    [InlineData("north,Subtotal,100000")]
    [InlineData("north,\u5C0F\u8A08,100000")]
    [Trait("Tier", "Full")]
    public async Task Convert_SubtotalFarFromBothEnds_IsRejected(string subtotal)
    {
        var rows = string.Concat(Enumerable.Repeat("north,shop,1\n", 100_000));

        var error = await Assert.ThrowsAsync<DamagedFileException>(
            () => ReadAsync("a.csv", $"r,s,n\n{rows}{subtotal}\n{rows}", ""));

        Assert.Contains("Line 100002 is a subtotal", error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("a.csv", "", @"a,b\\")]
    [InlineData(Part, "quoting=doubled", @"a,b\\")]
    [InlineData(Part, "quoting=backslash", @"a,b\")]
    [InlineData("a.csv", "quoting=backslash", @"a,b\")]
    public async Task Convert_TwoBackslashesInQuotes_FollowTheOption(string name, string option, string expected) =>
        Assert.Equal(expected, await ReadAsync(name, "id,n\n1,\"a,b\\\\\"\n", option));

    [Fact]
    public async Task Convert_PartOfSparkThatDoesNotShowItsEscape_IsRejected()
    {
        var error = await Assert.ThrowsAsync<DamagedFileException>(() => ReadAsync(Part, "id,n\n1,\"a,b\\\\\"\n", ""));

        Assert.Contains("--quoting backslash", error.Message, StringComparison.Ordinal);
        Assert.Equal("a,b\\ \"", await ReadAsync(Part, "id,n\n1,\"a,b\\\\\"\n2,\"\\\"\"\n", ""));
        Assert.Equal(@"a\\b c,d", await ReadAsync(Part, "id,n\n1,a\\\\b\n2,\"c,d\"\n", ""));
    }

    // The values of the column n.
    private async Task<string> ReadAsync(string name, string text, string options)
    {
        await File.WriteAllTextAsync(_folder.File(name), text);
        var (file, _) = await TableFile.ConvertAsync(_folder.File(name), name, RowFileOptions.Parse(options), _folder, default);
        return string.Join(' ', _duck.Rows($"SELECT coalesce(n::VARCHAR, 'null') FROM '{file}'").Select(row => row[0]));
    }
}
