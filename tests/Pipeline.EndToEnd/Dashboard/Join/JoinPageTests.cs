using System.Collections.Concurrent;
using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Microsoft.Playwright;
using Pipeline.Embedded.Volunteer;
using Pipeline.Embedded.Volunteer.Sandbox;
using Pipeline.EndToEnd.Fixtures;
using Pipeline.Grid.Applications;
using Pipeline.Grid.Scheduling;
using Pipeline.Grid.Wire;

namespace Pipeline.EndToEnd.Dashboard.Join;

/// <summary>A visitor computes on <c>/join</c>, in a browser that also has the dashboard's key.</summary>
[Collection(DashboardTests.Name)]
public sealed class JoinPageTests(DashboardSite site) : IAsyncLifetime
{
    private const string Endless = "(loop (br 0))";

    private RunningApp _app = null!;

    public async ValueTask InitializeAsync() => _app = await RunningApp.StartAsync(settings: new Dictionary<string, string?>
    {
        ["PipelineGridBrowsers"] = "true",
        ["PipelineGridTitle"] = "the phage survey",
        ["PipelineGridOperator"] = "the virology lab",
        ["PipelineGridContact"] = "lab@example.org",
        ["PipelineGridDownloadUrl"] = "https://example.org/{platform}/pipeline-volunteer{extension}",
    });

    public async ValueTask DisposeAsync() => await _app.DisposeAsync();

    [Fact]
    public async Task Start_WithANativeClient_FormsAQuorumWithoutTheDashboardsKey()
    {
        var job = await SubmitSampleAsync();
        var requests = new ConcurrentQueue<IRequest>();
        await using var tab = await OpenAsync();
        tab.Page.Request += (_, request) => requests.Enqueue(request);
        await tab.SeesAsync("Not started.");
        Assert.Empty(await HostsAsync());
        Assert.Empty(tab.Page.Workers);

        await tab.Page.FillAsync("#name", "<b>Ada</b>");
        await tab.Button("Start").ClickAsync();
        await SeesAsync(tab, "#sent", "2");
        await RunNativeClientAsync(results: 2);

        await Poll.UntilAsync(HostsAsync, hosts => hosts.Count(host => host.Valid == 2) == 2);
        Assert.Equal(Jobs.JobStatus.Completed, (await _app.EndAsync(job)).Status);
        var aligned = await _app.RunAsync(
            """{ "kind": "batch", "name": "hits", "tables": { "a": "alignments" }, "query": "select * from a where score > 100" }""");
        Assert.Equal(8, aligned.RowCount);
        await tab.Button("Stop").ClickAsync();
        await SeesAsync(tab, "#valid", "2");
        await tab.SeesAsync("The project has 4 valid results from 2 volunteers.");
        await SeesAsync(tab, "#leaderboard bdi", "<b>Ada</b>");
        var key = _app.Http.DefaultRequestHeaders.GetValues("x-functions-key").Single();
        Assert.DoesNotContain(requests.SelectMany(sent => sent.Headers.Values), value => value.Contains(key, StringComparison.Ordinal));
        Assert.Equal("<b>Ada</b>", await tab.Page.InputValueAsync("#name"));

        await tab.Page.FillAsync("#name", "Ada L.");
        await tab.Button("Save name").ClickAsync();
        await SeesAsync(tab, "#leaderboard bdi", "Ada L.");
    }

    [Fact]
    [Trait("Tier", "Long")]
    public async Task Start_OfflineWhileTheSandboxLoads_ComputesOnceTheServerIsBack_AndKeepsTheScreenOnMeanwhile()
    {
        await SubmitAsync(ProbeModules.Of(""));
        await using var tab = await OpenAsync();
        // Not the listening tab: the browser logs the requests that fail.
        var page = await tab.Context.NewPageAsync();
        await page.AddInitScriptAsync("""
            window.locks = 0;
            navigator.wakeLock.request = async () => (locks++, { released: false, release() { locks--; this.released = true; } });
            """);
        await page.GotoAsync(tab.Page.Url);
        var lost = new Regex("/sandbox/|/api/grid/key");
        await tab.Context.RouteAsync(lost, request => request.AbortAsync());

        await page.ClickAsync("#toggle");
        await DashboardPage.SeesAsync(page.GetByText("Waiting for the project's server."));
        await page.WaitForFunctionAsync("() => locks === 1");
        await tab.Context.UnrouteAsync(lost);

        await DashboardPage.SeesAsync(page.Locator("#sent:text-is('1')"));
        await page.WaitForFunctionAsync("() => locks === 0");
        Assert.Equal(0, Assert.Single(await HostsAsync()).Errors);
    }

    [Fact]
    [Trait("Tier", "Long")]
    public async Task Start_WithTheLinkOfAnInvitation_JoinsAsItsVolunteer()
    {
        using var response = await _app.PostAsync("""{ "name": "guest" }""", "api/grid/invitations");
        var invitation = (await response.Content.ReadFromJsonAsync<Invitation>(Responses.Json))!;
        await using var tab = await OpenAsync();
        await tab.Page.GotoAsync(invitation.Link);

        await tab.Button("Start").ClickAsync();

        await tab.Page.WaitForFunctionAsync("() => location.hash === ''");
        Assert.Equal(invitation.VolunteerId, Assert.Single(await HostsAsync()).Host.VolunteerId);
    }

    [Fact]
    [Trait("Tier", "Long")]
    public async Task Stop_WhileAModuleRuns_EndsItsWorker_AndAnotherTabGetsTheUnitAgain()
    {
        await SubmitAsync(ProbeModules.Of(Endless), units: 3);
        await using var tab = await OpenAsync();
        await tab.Page.SelectOptionAsync("#cores", "1");
        await tab.Button("Start").ClickAsync();
        await tab.SeesAsync(": computing");
        await tab.SeesAsync("finished 0 of 3 work units");
        var unit = await tab.Page.InnerTextAsync("#units");
        await tab.LooksRightAsync("join");
        var other = await tab.Context.NewPageAsync();
        await other.GotoAsync(tab.Page.Url);
        await other.ClickAsync("#toggle");
        await DashboardPage.SeesAsync(other.GetByText("Another tab"));
        await Poll.ValueAsync(() => tab.Page.Workers.Count, count => count == 1);

        await tab.Button("Stop").ClickAsync();

        await tab.SeesAsync("Stopped.");
        await Poll.ValueAsync(() => tab.Page.Workers.Count, count => count == 0);
        await other.ClickAsync("#toggle");
        await DashboardPage.SeesAsync(other.GetByText(unit.Trim()));
        var host = Assert.Single(await HostsAsync());
        Assert.Equal((1, 0), (host.InProgress, host.Errors));
    }

    [Theory]
    [InlineData("work", "\"memoryBytes\":268435456", "\"memoryBytes\":268435457", "It is not signed by the project")]
    [LongData("files/inputs/**", "1 1", "1 2", "does not match its signed hash")]
    [LongData("files/files/*", "_start", "_stark", "does not match its signed hash")]
    [LongData("hosts", "\"publicKey\":\"M", "\"publicKey\":\"N", "The project's key has changed")]
    public async Task Start_ResponseChangedInTransit_RunsNothing(string route, string text, string instead, string shown)
    {
        await SubmitAsync(ProbeModules.Of(Endless));
        await using var tab = await OpenAsync();
        await Poll.UntilAsync(() => _app.Http.GetFromJsonAsync<JsonNode>("api/grid/statistics"), grid => (int)grid!["unsent"]! > 0);
        await tab.Page.RouteAsync($"**/api/grid/{route}", async request =>
        {
            var response = await request.FetchAsync();
            var body = Encoding.Latin1.GetString(await response.BodyAsync()).Replace(text, instead, StringComparison.Ordinal);
            await request.FulfillAsync(new() { Response = response, BodyBytes = Encoding.Latin1.GetBytes(body) });
        }, new() { Times = 1 });

        await tab.Button("Start").ClickAsync();

        await tab.SeesAsync(shown);
        Assert.Empty(tab.Page.Workers);
    }

    [Fact]
    [Trait("Tier", "Long")]
    public async Task Worker_AfterAUnit_ReachesNeitherTheAppNorTheKey()
    {
        await SubmitAsync(ProbeModules.Of(""));
        await using var tab = await OpenAsync();
        // Not the listening tab: the browser logs the request that it blocks.
        var page = await tab.Context.NewPageAsync();
        await page.GotoAsync(tab.Page.Url);
        var worker = await page.RunAndWaitForWorkerAsync(() => page.ClickAsync("#toggle"));
        await DashboardPage.SeesAsync(page.Locator("#sent:text-is('1')"));
        const string probe = "async () => `${typeof localStorage} ${await fetch('/api/grid/key').then(() => 'sent', () => 'blocked')}`";

        Assert.Equal("object sent", await page.EvaluateAsync<string>(probe));
        Assert.Equal("undefined blocked", await worker.EvaluateAsync<string>(probe));
    }

    [Fact]
    [Trait("Tier", "Long")]
    public async Task Upload_LargeResultAndALostResponse_ArrivesWhole()
    {
        var line = "(call $print (i32.const 1) (i32.const 100) (i32.const 500001))";
        var fill = "(memory.fill (i32.const 100) (i32.const 65) (i32.const 500000)) (i32.store8 (i32.const 500100) (i32.const 10))";
        var job = await SubmitAsync(ProbeModules.Of(fill + string.Concat(Enumerable.Repeat(line, 5))));
        await using var tab = await OpenAsync();
        await tab.Page.RouteAsync("**/api/grid/results/*", async request =>
        {
            await request.FetchAsync();
            await request.AbortAsync();
        }, new() { Times = 1 });

        await tab.Button("Start").ClickAsync();

        await SeesAsync(tab, "#sent", "1");
        Assert.Equal(5, (await _app.ResultAsync(job, top: 1)).RowCount);
    }

    [Fact]
    [Trait("Tier", "Long")]
    public async Task Start_BannedHost_StopsAndSaysWhy()
    {
        await using var tab = await OpenAsync();
        await tab.Button("Start").ClickAsync();
        await tab.Page.WaitForFunctionAsync("() => localStorage['pipeline-volunteer']?.includes('hostToken')");
        await tab.Button("Stop").ClickAsync();
        using var banned = await _app.PostAsync("", $"api/grid/hosts/{Assert.Single(await HostsAsync()).Host.HostId}/ban");

        await tab.Button("Start").ClickAsync();

        await tab.SeesAsync("Stopped. This host is banned.");
    }

    [Fact]
    [Trait("Tier", "Long")]
    public async Task Failure_OfTheBrowserAlone_LeavesTheUnitToANativeClient()
    {
        var job = await SubmitAsync(ProbeModules.Of(""));
        await using var tab = await OpenAsync();
        await tab.Page.RouteAsync("**/api/grid/files/inputs/**", request => request.FulfillAsync(new() { Body = "corrupt" }));
        await tab.Button("Start").ClickAsync();
        await tab.SeesAsync("did not count");

        await RunNativeClientAsync(results: 1);

        Assert.Equal(Jobs.JobStatus.Completed, (await _app.EndAsync(job)).Status);
    }

    private Task<DashboardPage> OpenAsync() => site.OpenAsync("", app: _app, path: "join");

    private static Task SeesAsync(DashboardPage tab, string selector, string text) =>
        DashboardPage.SeesAsync(tab.Page.Locator($"{selector}:text-is('{text}')"));

    private async Task<IReadOnlyList<HostStatistics>> HostsAsync() =>
        (await _app.Http.GetFromJsonAsync<HostList>("api/grid/hosts", Responses.Json))!.Hosts;

    private async Task RunNativeClientAsync(int results)
    {
        using var output = new StringWriter();
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(3));
        string[] args =
            ["--url", _app.Http.BaseAddress!.AbsoluteUri, "--folder", Path.Combine(_app.Root, "native"), "--count", $"{results}"];
        var code = await new VolunteerProgram(GridApplications.BuiltIn(new WasmSandbox()), output, output).RunAsync(args, timeout.Token);
        Assert.True(code == 0, output.ToString());
    }

    private async Task<string> SubmitAsync(byte[] module, int units = 1)
    {
        await _app.UploadAsync("modules", "probe.wasm", module);
        return await _app.SubmitAsync($$"""
            { "kind": "grid", "name": "probe", "application": "wasm", "minQuorum": 1,
              "parameters": { "module": "modules/probe.wasm", "range": { "from": 1, "to": {{units}}, "perUnit": 1 } } }
            """);
    }

    // The first eight reads, in two units.
    private async Task<string> SubmitSampleAsync()
    {
        const string genome = "lambda_phage_NC_001416.fasta";
        var sample = Path.Combine(Repository.Root, "samples/gene-search");
        var reads = (await File.ReadAllLinesAsync($"{sample}/data/lambda-reads/reads.fastq"))[..32];
        await _app.UploadAsync("lambda-reads", "reads.fastq", Encoding.ASCII.GetBytes(string.Join('\n', reads)));
        await _app.UploadAsync("aligner", "align.wasm", await File.ReadAllBytesAsync($"{sample}/data/aligner/align.wasm"));
        await _app.UploadAsync("genomics", genome, await File.ReadAllBytesAsync($"{sample}/../data/genomics/{genome}"));
        var spec = JsonNode.Parse(await File.ReadAllTextAsync($"{sample}/fastq.json"))!;
        spec["parameters"]!["recordsPerUnit"] = 4;
        return await _app.SubmitAsync(spec.ToJsonString());
    }
}
