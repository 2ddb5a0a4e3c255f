using System.Text;
using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Pipeline.Embedded.Hosting;
using Pipeline.Embedded.Volunteer;
using Pipeline.Grid.Applications;
using Pipeline.Jobs;
using Pipeline.Tests.Architecture;
using Pipeline.Tests.Cli;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Grid.Applications;

/// <summary>An application of one's own, as the documentation shows it: in the app, and in the program that volunteers install.</summary>
public sealed class GridProgramTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public GridProgramTests() => Directory.CreateDirectory(_folder.Path);

    public void Dispose() => _folder.Dispose();

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Job_OfAnOwnApplication_IsComputedByVolunteersWhoHaveIt()
    {
        var app = new EmbeddedHostOptions
        {
            Root = _folder["app"],
            Url = new Uri("http://127.0.0.1:0"),
            LogLevel = LogLevel.Warning,
            Configure = (builder, configuration) =>
            {
                PipelineApp.Configure(builder, configuration);
                builder.Services.AddSingleton<IGridApplication, PrimeCounts>();
            },
        };
        await using var host = await EmbeddedHost.StartAsync(app);
        using var http = new HttpClient { BaseAddress = host.BaseAddress, DefaultRequestHeaders = { { "x-functions-key", host.FunctionKey } } };
        using var refused = await SubmitAsync(http, """{ "upto": 5 }""");
        Assert.Contains("/parameters/upto", await refused.Content.ReadAsStringAsync(), StringComparison.Ordinal);
        using var accepted = await SubmitAsync(http, """{ "to": 1000000 }""");
        var id = (await accepted.Content.ReadFromJsonAsync<JobAccepted>(Responses.Json))!.Id;

        // Of Pipeline's own program: it says what it lacks, and gets none of this.
        var lacking = await VolunteerAsync(host, "ada", new EmbeddedHostOptions { Root = _folder["none"] }, "--until-idle");
        Assert.Contains("This client does not have the project's application prime-counts 1.", lacking.Out, StringComparison.Ordinal);
        Assert.Contains("0 reported, 0 failed.", lacking.Error, StringComparison.Ordinal);
        await Task.WhenAll(VolunteerAsync(host, "bob", app, "--count", "10"), VolunteerAsync(host, "eve", app, "--count", "10"));

        JobView job;
        while ((job = (await http.GetFromJsonAsync<JobView>($"api/jobs/{id}", Responses.Json))!).Status is JobStatus.Pending or JobStatus.Running)
            await Task.Delay(200);
        Assert.Equal(JobStatus.Completed, job.Status);
        using var result = JsonDocument.Parse(await http.GetStringAsync(new Uri($"api/jobs/{id}/result", UriKind.Relative)));
        var rows = result.RootElement.GetProperty("rows").EnumerateArray().ToList();
        // The primes below a million (OEIS A006880).
        Assert.Equal(78_498, rows.Sum(row => row[3].GetInt32()));
        Assert.Equal(10, rows.Count);
    }

    [Fact]
    public void Documentation_ShowsThisVeryApplication()
    {
        var source = File.ReadAllText(Path.Combine(Repository.Root, "tests/Pipeline.Tests/Grid/Spec/Applications/PrimeCounts.cs"));
        Assert.Contains(source[source.IndexOf("public sealed record Interval", StringComparison.Ordinal)..],
            Repository.Read("functions/docs/guides/grid-programs.md"), StringComparison.Ordinal);
    }

    private static Task<HttpResponseMessage> SubmitAsync(HttpClient http, string parameters) => http.PostAsync(
        new Uri("api/jobs", UriKind.Relative), new StringContent($$"""{ "kind": "grid", "name": "primes", "application": "prime-counts", "parameters": {{parameters}} }""", Encoding.UTF8, "application/json"));

    private Task<CliRun> VolunteerAsync(EmbeddedHost host, string name, EmbeddedHostOptions app, params string[] until) => CliRun.OfAsync(
        environment => environment with { GridApplications = () => VolunteerApplications.Of(app), WorkingFolder = _folder.Path },
        ["volunteer", "--url", host.BaseAddress.AbsoluteUri, "--folder", name, "--name", name, .. until]);
}
