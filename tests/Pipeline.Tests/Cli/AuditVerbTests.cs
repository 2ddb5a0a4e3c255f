using Pipeline.Storage;
using Pipeline.Tests.Api;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Cli;

/// <summary>The audit log from the command line: shown, checked and exported.</summary>
public sealed class AuditVerbTests(WholeApp app) : IClassFixture<WholeApp>, IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Audit_OfAnAppThatSomebodyUses_IsShownExportedAndChecked()
    {
        Assert.Equal(0, (await RunAsync("query", "select 1 as n")).ExitCode);

        var shown = await RunAsync("audit", "--output", "csv");
        var exported = await RunAsync("audit", "export", "audit.parquet");
        var whole = await RunAsync("audit", "verify");

        Assert.Contains(",sign-in,true,", shown.Out, StringComparison.Ordinal);
        Assert.Contains(",query,admit,true,", shown.Out, StringComparison.Ordinal);
        Assert.True(exported.ExitCode == 0, exported.Error);
        using var duck = new DuckDb();
        var rows = duck.Rows($"select number, who, what from '{_folder["audit.parquet"]}' order by number");
        Assert.Equal(1L, rows[0][0]);
        Assert.All(rows, row => Assert.StartsWith("key:", (string)row[1]!, StringComparison.Ordinal));
        Assert.Equal("sign-in", rows[0][2]);
        Assert.StartsWith("The audit log is intact: ", whole.Out, StringComparison.Ordinal);

        var store = ((IObjectStore)app.Host.Services.GetService(typeof(IObjectStore))!).Innermost();
        await store.DeleteAsync("audit", "batches/000000001/000000000/001.json", default);
        var broken = await RunAsync("audit", "verify");

        Assert.Equal(9, broken.ExitCode);
        Assert.Contains("record 1 is missing", broken.Error, StringComparison.Ordinal);
    }

    private Task<CliRun> RunAsync(params string[] args) =>
        CliRun.OfAsync(environment => environment with { WorkingFolder = _folder.Path }, [.. args, "--url", app.Host.BaseAddress.ToString(), "--key", app.Host.FunctionKey]);
}
