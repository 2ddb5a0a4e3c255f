using System.Text.RegularExpressions;
using Microsoft.Extensions.DependencyInjection;
using Pipeline.Embedded.Volunteer;
using Pipeline.Embedded.Volunteer.Sandbox;
using Pipeline.Grid.Applications;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Grid.Api;

/// <summary>A new volunteer reads the page, and runs its command with the small program.</summary>
public sealed class JoinTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Join_TheCommandOnThePage_Registers()
    {
        await using var server = await GridServer.StartAsync(settings: new Dictionary<string, string?>
        {
            ["PipelineGridTitle"] = "Genes <b>",
            ["PipelineGridDownloadUrl"] = "https://example.org/get?a=1&b=2",
        });

        var page = await server.Http.GetStringAsync("join");
        var command = Regex.Match(page, @"<pre>\./pipeline-volunteer (--url \S+ --project-key \w{64})</pre>").Groups[1].Value.Split(' ');

        Assert.Contains("<h1>Join Genes &lt;b&gt;</h1>", page, StringComparison.Ordinal);
        Assert.Contains("href=\"https://example.org/get?a=1&amp;b=2\"", page, StringComparison.Ordinal);
        Assert.Equal(6, (await RunAsync([.. command[..^1], new string('0', 64)])).Code);
        var (code, text) = await RunAsync([.. command, "--until-idle"]);
        Assert.True(code == 0, text);
        Assert.Contains($"its key is {command[^1]}", text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("grid.example.org", "--url https://grid.example.org/ ")]
    [InlineData("a;b<c>", "--url https://127.0.0.1:")]
    public async Task Join_BehindAProxy_ShowsOnlyAnAddress(string host, string shown)
    {
        await using var server = await GridServer.StartAsync();
        using var request = new HttpRequestMessage(HttpMethod.Get, "join")
        {
            Headers = { { "X-Forwarded-Host", host }, { "X-Forwarded-Proto", "https" } },
        };

        using var response = await server.Http.SendAsync(request);

        Assert.Contains(shown, await response.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("--tasks 1", "--url")]
    [InlineData("--url grid", "--url must be an address")]
    [InlineData("--url https://127.0.0.1 --hours 9", "--hours must be")]
    [InlineData("--url https://127.0.0.1 --idle 0", "--idle must be")]
    public async Task Run_WrongOptions_SaysWhich(string line, string said)
    {
        var (code, text) = await RunAsync(line.Split(' '));

        Assert.Equal(2, code);
        Assert.Contains(said, text, StringComparison.Ordinal);
    }

    [Fact]
    public void BuiltIn_Applications_AreThoseOfTheServer()
    {
        using var services = new ServiceCollection().AddGridApplications().BuildServiceProvider();

        Assert.Equal(
            services.GetServices<IGridApplication>().Select(application => (application.Name, application.Version)),
            GridApplications.BuiltIn(new WasmSandbox()).Select(application => (application.Name, application.Version)));
    }

    private async Task<(int Code, string Text)> RunAsync(string[] args)
    {
        using var text = new StringWriter();
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        var code = await new VolunteerProgram([new SumApplication()], text, text)
            .RunAsync([.. args, "--folder", _folder.Path], timeout.Token);
        return (code, text.ToString());
    }
}
