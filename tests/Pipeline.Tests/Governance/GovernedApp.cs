using System.Text.Json;
using Pipeline.Governance;
using Pipeline.Tests.Cli;
using Pipeline.Tests.Storage.Subjects;

namespace Pipeline.Tests.Governance;

/// <summary>Base class of tests that an operator runs against an app with a region and the writable connection <c>lake</c>.</summary>
public abstract class GovernedApp : IAsyncLifetime
{
    private protected const string Email = "zoe+news@example.org";
    private protected const string Name = "Quillfeather";

    private protected AppFolder App { get; } = new();

    private protected HttpClient Http { get; } = new();

    public virtual async ValueTask InitializeAsync()
    {
        App.Settings["PipelineRegion"] = "westeurope";
        App.Settings["PipelineStreamCommitInterval"] = "0";
        App.Settings["PipelineConnections:lake:directory"] = Directory.CreateDirectory(App["lake"]).FullName;
        App.Settings["PipelineConnections:lake:writable"] = "true";
        await App.ServeAsync();
        Http.BaseAddress = new Uri(App.Host.BaseAddress, "api/");
        Http.DefaultRequestHeaders.Add("x-functions-key", App.Host.FunctionKey);
    }

    public async ValueTask DisposeAsync()
    {
        Http.Dispose();
        await App.DisposeAsync();
    }

    private protected Task<string> UploadPeopleAsync(string dataset, params string[] options) => App.RunAsync(
        ["upload", App.Write("people.csv", $"id,email,name\n1,ann@example.org,Ann\n2,{Email},{Name}\n"), dataset, .. options]);

    private protected async Task SqlAsync(params string[] statements)
    {
        foreach (var statement in statements) await App.RunAsync("query", statement);
    }

    /// <summary>Writes the spec of a batch job, and returns its file.</summary>
    private protected string Spec(string id, string query, string more = "") => App.Write(
        $"{id}.json", $$"""{ "kind": "batch", "id": "{{id}}", "name": "{{id}}", "query": {{JsonSerializer.Serialize(query)}} {{more}} }""");

    private protected async Task PutAsync(string route, object body)
    {
        using var response = await Http.PutAsJsonAsync(route, body);
        Assert.True(response.IsSuccessStatusCode, await response.Content.ReadAsStringAsync());
    }

    private protected async Task DeleteJobsAsync()
    {
        foreach (var job in (await Http.GetFromJsonAsync<JsonElement>("jobs?top=200")).GetProperty("jobs").EnumerateArray())
            (await Http.DeleteAsync($"jobs/{job.GetProperty("id")}?purge=1")).EnsureSuccessStatusCode().Dispose();
    }

    private protected async Task<SubjectReport> ForgetAsync(string email = Email) =>
        (await App.JsonAsync("subject", "forget", $"email={email}")).GetProperty("report")
            .Deserialize<SubjectReport>(JsonSerializerOptions.Web)!;

    private protected static string Remains(SubjectReport report) => string.Join('\n', report.Remains.Select(rest => rest.Where));

    /// <summary>The files of a container that hold a string.</summary>
    private protected List<string> Holders(string container, string text)
    {
        var folder = container == "lake" ? App["lake"] : Path.Combine(App.Root, "store", container);
        return [.. StoreSearch.Find(folder, text).Select(file => Path.GetRelativePath(folder, file).Replace('\\', '/'))];
    }
}
