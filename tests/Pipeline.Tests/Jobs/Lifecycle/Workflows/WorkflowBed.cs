using System.Text.Json;
using Pipeline.Jobs;
using Pipeline.Tests.Api;
using Pipeline.Tests.Cli;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Jobs.Workflows;

/// <summary>A user's folder and command line, connected to a running app.</summary>
internal sealed class WorkflowBed(WholeApp app) : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public HttpClient Http { get; } = app.Client(app.Host.FunctionKey);

    public void Dispose()
    {
        Http.Dispose();
        _folder.Dispose();
    }

    public string Write(string file, string text)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(_folder[file])!);
        File.WriteAllText(_folder[file], text);
        return file;
    }

    public string Workflow(string id, string fields) =>
        Write($"{id}.json", $$"""{ "kind": "workflow", "name": "{{id}}", "id": "{{id}}", {{fields}} }""");

    public Task<CliRun> TryAsync(params string[] args) => CliRun.OfAsync(
        environment => environment with { WorkingFolder = _folder.Path },
        [.. args, "--url", app.Host.BaseAddress.ToString(), "--key", app.Host.FunctionKey]);

    public async Task<string> RunAsync(params string[] args)
    {
        var run = await TryAsync(args);
        Assert.True(run.ExitCode == 0, run.Error);
        return run.Out.Trim();
    }

    /// <summary>The values of a query with one column.</summary>
    public async Task<string> QueryAsync(string sql) => string.Join(' ',
        (await RunAsync("query", sql, "--output", "csv")).Split(['\r', '\n'], StringSplitOptions.RemoveEmptyEntries).Skip(1));

    public Task<string> ReplaceAsync(string dataset, string query) => RunAsync("run", Write("replace.json", JsonSerializer.Serialize(
        new { kind = "batch", name = "replace", query, output = new { dataset, mode = "replace" } })));

    public async Task<T> GetAsync<T>(string path) => (await Http.GetFromJsonAsync<T>(path, Responses.Json))!;

    public async Task<IReadOnlyList<StepView>> StepsAsync(string id) => (await GetAsync<WorkflowSteps>($"api/jobs/{id}/steps")).Steps;

    public async Task<string> StatusesAsync(string id) =>
        string.Join(' ', (await StepsAsync(id)).Select(step => $"{step.Name}:{step.Status}"));
}
