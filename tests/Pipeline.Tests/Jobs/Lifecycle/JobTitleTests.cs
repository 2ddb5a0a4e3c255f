using System.Text.Json;
using Pipeline.Jobs;
using Pipeline.Storage;
using Pipeline.Tests.Batch.Budgets;

namespace Pipeline.Tests.Jobs;

/// <summary>A job is listed by what it did and to what.</summary>
public sealed class JobTitleTests
{
    [Theory]
    [InlineData(typeof(Pipeline.Commands.CommandInput))]
    [InlineData(typeof(Pipeline.Grid.GridInput))]
    [InlineData(typeof(Pipeline.Simulation.SimulationInput))]
    [InlineData(typeof(Pipeline.Training.TrainingInput))]
    public void Input_OfAJobThatContinuesAsNew_KeepsTheTitle(Type type)
    {
        var first = new JobInput("id", "name") { Title = "run name" };

        var next = JsonSerializer.Serialize(JsonSerializer.Deserialize(JsonSerializer.Serialize(first), type));

        Assert.Equal("run name", JsonSerializer.Deserialize<JobInput>(next)!.Title);
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task List_OfStatements_NamesEachTarget_AndNoLiteralOrTableBehindAView()
    {
        (string Statement, string Title)[] cases =
        [
            ("create table sales as select 1 as n", "create sales"),
            ("create view seen as from sales", "create seen"),
            ("create materialized view lines as from seen", "create lines"),
            ("create materialized view total as select sum(n) as n from lines", "create total"),
            ("insert into sales values (4711)", "insert into sales"),
            ("refresh materialized view total", "refresh total"),
            ("delete from sales where n = 4711", "delete from sales"),
            ("comment on table sales is '4711'", "comment on sales"),
            ("""POST jobs { "kind": "batch", "name": "q", "query": "from seen" }""", "query seen"),
            ("drop materialized view total", "drop total"),
        ];
        await using var app = await RemoteApp.StartAsync();

        foreach (var (statement, title) in cases)
        {
            await app.RunAsync(statement);
            var jobs = JsonSerializer.Deserialize<JobPage>(await app.RunAsync("GET jobs"), Responses.Json)!.Jobs;

            Assert.Contains(title, jobs.Select(job => job.Title));
            Assert.DoesNotContain(jobs, job => job.Title?.Contains("4711", StringComparison.Ordinal) ?? true);
        }
    }

    [Theory]
    [InlineData("training", null, "datasets/mnist", "models/digits", "train digits on mnist")]
    [InlineData("batch", "SELECT", "datasets/new models/digits", "", "score new with digits")]
    [InlineData("batch", "SELECT", "datasets/a datasets/b datasets/c datasets/d", "", "query a, b and 2 more")]
    [InlineData("batch", "SELECT", "", "", null)]
    [InlineData("batch", "GRANT SELECT ON t TO anna", "", "datasets/t", "grant on t")]
    [InlineData("simulation", null, "", "", "simulate name")]
    [InlineData("subject", null, "datasets/people", "datasets/people", null)]
    public void Of_AUse_SaysWhatAndToWhat(string kind, string? action, string inputs, string outputs, string? title)
    {
        var use = new DataUse("", Words(inputs), Words(outputs)) { Action = action };

        Assert.Equal(title, JobTitle.Of(kind, "name", use));

        static string[] Words(string text) => text.Split(' ', StringSplitOptions.RemoveEmptyEntries);
    }
}
