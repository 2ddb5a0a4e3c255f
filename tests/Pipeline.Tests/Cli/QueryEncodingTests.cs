using System.Text;
using Pipeline.Batch;
using Pipeline.Embedded.Cli;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Cli;

/// <summary>SQL in a legacy encoding is rejected on every way in: with a replaced letter, it would match and write other values.</summary>
public sealed class QueryEncodingTests : IDisposable
{
    private static readonly byte[] s_sql = Encoding.Latin1.GetBytes("select 'Köln' as city;\n");

    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("query --file project/city.sql")]
    [InlineData("query")]
    [InlineData("run project/city.sql")]
    [InlineData("run project")]
    [InlineData("pseudonym forget -")]
    public async Task Command_WithWindows1252_NamesTheCause(string command)
    {
        await File.WriteAllBytesAsync(Path.Combine(Directory.CreateDirectory(_folder["project"]).FullName, "city.sql"), s_sql);

        var run = await CliRun.OfAsync(
            e => e with { WorkingFolder = _folder.Path, OpenInput = () => new MemoryStream(s_sql) }, command.Split(' '));

        Assert.Equal(((int)ExitCode.InvalidInput, ""), (run.ExitCode, run.Out));
        Assert.Contains("not UTF-8", run.Error, StringComparison.Ordinal);
    }

    [Fact]
    public void Request_WithWindows1252_NamesTheCause() => Assert.Contains(
        "column 10 has byte 0xF6", Assert.Throws<SpecException>(() => QueryInput.Read(s_sql)).Message, StringComparison.Ordinal);
}
