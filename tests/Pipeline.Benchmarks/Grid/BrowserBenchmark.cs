using System.Diagnostics;
using System.Text.Json.Nodes;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Playwright;
using Pipeline.Benchmarks.Measuring;
using Pipeline.EndToEnd.Dashboard;
using Pipeline.Storage;

namespace Pipeline.Benchmarks.Grid;

/// <summary>A job on one core of a tab on <c>/join</c>, and on one of the native client. Each run has a new client that has registered,
/// and lasts from the submission to the job's end. CPU time is that of all the client's processes.</summary>
internal sealed class BrowserBenchmark : IBenchmark
{
    public string Name => "browser";

    public string Summary => "grid jobs in a Chromium tab, against the native client on the same modules";

    public async Task<Figures> RunAsync(Run run, CancellationToken cancellationToken)
    {
        await using var app = await GridApp.StartAsync(cancellationToken);
        await BrowserWorkloads.UploadAsync(app.Services.GetRequiredService<IObjectStore>(), cancellationToken);
        using var http = app.Connect();
        using var playwright = await Playwright.CreateAsync();
        await using var browser = await InstalledChromium.LaunchAsync(playwright,
            InstalledChromium.Place ?? throw new BenchmarkException("This needs Chromium: on Debian, apt-get install chromium."));
        var figures = new Figures();
        var table =
            new MarkdownTable("module", "native s", "browser s", "ratio (goal 1 or less)", "native CPU s", "browser CPU s", "by CPU");
        foreach (var (name, fields) in BrowserWorkloads.All)
        {
            var spec = JsonNode.Parse($$"""{ "kind": "grid", "name": "{{name}}", "application": "wasm", "minQuorum": 1, {{fields}} }""")!;
            var (natives, tabs) = (new List<Timing>(), new List<Timing>());
            for (var round = 0; round < (run.Quick ? 1 : 3); round++)
            {
                natives.Add(await NativeAsync(http, spec, cancellationToken));
                tabs.Add(await InBrowserAsync(browser, http, spec, cancellationToken));
            }
            var (native, tab) = (Median(natives), Median(tabs));
            double[] cells = [native.Elapsed, tab.Elapsed, native.Elapsed / tab.Elapsed, native.Cpu, tab.Cpu, native.Cpu / tab.Cpu];
            table.Row([name, .. cells.Select(Figures.Number)]);
            figures.Add($"{name}_ratio", native.Elapsed / tab.Elapsed);
            figures.Add($"{name}_cpu_ratio", native.Cpu / tab.Cpu);
        }
        table.WriteTo(run.Output);
        return figures;
    }

    private static async Task<Timing> NativeAsync(HttpClient http, JsonNode spec, CancellationToken cancellationToken)
    {
        using var folder = new TemporaryFolder();
        string[] arguments =
        [
            Path.Combine(AppContext.BaseDirectory, "Pipeline.Embedded.dll"),
            "volunteer", "--url", http.BaseAddress!.AbsoluteUri, "--folder", folder.Path, "--tasks", "1", "--normal-priority",
        ];
        using var client = Process.Start(new ProcessStartInfo("dotnet", arguments) { RedirectStandardOutput = true })!;
        try
        {
            _ = await client.StandardOutput.ReadLineAsync(cancellationToken)
                ?? throw new BenchmarkException("The client did not register.");
            _ = client.StandardOutput.ReadToEndAsync(cancellationToken);
            return await TimeJobAsync(http, spec, () => Task.FromResult(CpuSecondsOf(client)), cancellationToken);
        }
        finally
        {
            client.Kill();
            await client.WaitForExitAsync(CancellationToken.None);
        }
    }

    // Modules run in the client's child processes, which outlive a job. Only Linux lists those.
    private static double CpuSecondsOf(Process client)
    {
        if (!OperatingSystem.IsLinux())
            return double.NaN;
        var all = Process.GetProcesses();
        try
        {
            return all.Where(process => process.Id == client.Id || ParentOf(process) == $"{client.Id}")
                .Sum(process => process.TotalProcessorTime.TotalSeconds);
        }
        finally
        {
            Array.ForEach(all, process => process.Dispose());
        }
    }

    // The parent's id is the second field behind the name. The process may have ended.
    private static string? ParentOf(Process process)
    {
        try
        {
            return File.ReadAllText($"/proc/{process.Id}/stat").Split(") ")[^1].Split(' ')[1];
        }
        catch (IOException)
        {
            return null;
        }
    }

    private static async Task<Timing> InBrowserAsync(IBrowser browser, HttpClient http, JsonNode spec, CancellationToken cancellationToken)
    {
        await using var context = await browser.NewContextAsync();
        var (page, session) = (await context.NewPageAsync(), await browser.NewBrowserCDPSessionAsync());
        await page.GotoAsync($"{http.BaseAddress}join");
        await page.SelectOptionAsync("#cores", "1");
        await page.RunAndWaitForRequestAsync(() => page.ClickAsync("#toggle"), "**/api/grid/work");
        return await TimeJobAsync(http, spec, CpuSecondsAsync, cancellationToken);

        async Task<double> CpuSecondsAsync() => (await session.SendAsync("SystemInfo.getProcessInfo"))!.Value
            .GetProperty("processInfo").EnumerateArray().Sum(process => process.GetProperty("cpuTime").GetDouble());
    }

    private static async Task<Timing> TimeJobAsync(HttpClient http, JsonNode spec, Func<Task<double>> cpuSeconds, CancellationToken ct)
    {
        var (cpuBefore, watch) = (await cpuSeconds(), Stopwatch.StartNew());
        using var response = await http.PostAsJsonAsync("api/jobs", spec, ct);
        var id = (await response.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<JsonNode>(ct))!["id"];
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(100));
        while (true)
        {
            await timer.WaitForNextTickAsync(ct);
            var job = (await http.GetFromJsonAsync<JsonNode>($"api/jobs/{id}", ct))!;
            if ((string?)job["status"] == "Failed" || job["output"]?["warnings"] is JsonArray { Count: > 0 })
                throw new BenchmarkException($"Work units failed: {job}");
            if ((string?)job["status"] == "Completed")
                return new Timing(watch.Elapsed.TotalSeconds, await cpuSeconds() - cpuBefore);
        }
    }

    private static Timing Median(List<Timing> runs) => new(
        runs.Select(timing => timing.Elapsed).Order().ElementAt(runs.Count / 2),
        runs.Select(timing => timing.Cpu).Order().ElementAt(runs.Count / 2));

    private sealed record Timing(double Elapsed, double Cpu);
}
