using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Pipeline.Sql;

namespace Pipeline.Tests.Sql;

/// <summary>What sessions may move to disk: what is free there, or what the app's setting says.</summary>
public sealed class SpillLimitTests : IDisposable
{
    // Sorting these takes some 60 MB.
    private const string Sort = "SELECT count(*) FROM (SELECT range AS a, hash(range) AS h FROM range(4000000) ORDER BY h)";

    private readonly string _folder = Directory.CreateTempSubdirectory("pipeline-spill-").FullName;

    public void Dispose() => PortableFile.DeleteFolder(_folder);

    [Fact]
    public async Task Session_WithoutASetting_LeavesATenthOfTheFreeDisk() => Assert.Equal("90% of available disk space", await LimitAsync());

    [Fact]
    public async Task Session_OfAnAppWithTheSetting_TakesNoMore()
    {
        try
        {
            // More than any other test needs meanwhile.
            Configure("3TB");

            Assert.Equal("3.0 TiB", await LimitAsync());
        }
        finally
        {
            SpillLimit.Usual = null;
        }
    }

    [Theory]
    [InlineData("much")]
    [InlineData("-1")]
    public void Setting_ThatIsNoSize_IsRefusedWithAnExample(string text)
    {
        var refused = Assert.Throws<InvalidOperationException>(() => Configure(text));

        Assert.Equal($"The setting PipelineSpillLimit is '{text}'; it must be a size such as 384MB.", refused.Message);
    }

    [Fact]
    public async Task Query_ThatNeedsMoreDisk_SaysWhatToDo()
    {
        using var session = DuckDbSession.Open(new DuckDbSessionOptions { MemoryLimitBytes = 24 << 20, TempDirectory = _folder, SpillLimitBytes = 1 << 20 });
        session.Confine();

        var failed = await Assert.ThrowsAsync<SqlMemoryException>(() => session.ReadRowsAsync(Sort, [new("n", "BIGINT")], 1, CancellationToken.None));

        Assert.False(failed.IsTransient);
        Assert.Contains("could not spill enough to disk. Raise the limit, make tasks smaller, or filter earlier", failed.Message, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task BytesSpilled_OfASortBeyondItsMemory_TellsWhatWentToDisk()
    {
        using var session = DuckDbSession.Open(new DuckDbSessionOptions { MemoryLimitBytes = 24 << 20, TempDirectory = _folder });
        session.Confine();

        await session.ReadRowsAsync("SELECT count(*) FROM range(10)", [new("n", "BIGINT")], 1, CancellationToken.None);
        var before = session.BytesSpilled;
        await session.ReadRowsAsync(Sort, [new("n", "BIGINT")], 1, CancellationToken.None);
        await session.ReadRowsAsync("SELECT count(*) FROM range(10)", [new("n", "BIGINT")], 1, CancellationToken.None);

        Assert.Equal(0, before);
        Assert.InRange(session.BytesSpilled, 16 << 20, 512 << 20);
    }

    private static void Configure(string limit) => PipelineApp.AddServices(
        new ServiceCollection(), new ConfigurationBuilder().AddInMemoryCollection([new("PipelineSpillLimit", limit)]).Build());

    private async Task<string> LimitAsync()
    {
        using var session = DuckDbSession.Open(new DuckDbSessionOptions { TempDirectory = _folder });
        var rows = await session.ReadRowsAsync("SELECT current_setting('max_temp_directory_size')", [new("limit", "VARCHAR")], 1, CancellationToken.None);
        return System.Text.Json.JsonSerializer.Deserialize<string[]>(rows.Rows[0])![0];
    }
}
