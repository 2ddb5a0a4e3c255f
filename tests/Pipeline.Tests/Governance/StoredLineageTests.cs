using Microsoft.Extensions.DependencyInjection;
using Pipeline.DataLineage;
using Pipeline.Storage;

namespace Pipeline.Tests.Governance;

/// <summary>Lineage outlives the jobs that made it.</summary>
[Trait("Tier", "Full")]
public sealed class StoredLineageTests : GovernedApp
{
    [Fact]
    public async Task Policy_AfterRenamesAndWithoutJobsOrHistory_ReachesEveryCopy()
    {
        await UploadPeopleAsync("people");
        await UploadPeopleAsync("other");
        await UploadPeopleAsync("inserted");
        await SqlAsync(
            "create table unrelated as from other", "create table created as from people", "insert into inserted from people",
            "create table staging as from people", "create table staged as from staging", "drop table staging purge",
            "create table replaced as from people", "create or replace table replaced as select 1 as id",
            "alter table people rename to staff", "alter table created rename to moved",
            "create view plain as from staff", "create materialized view stored as from plain",
            "create table target (id bigint)",
            "merge into target t using staff s on t.id = s.id when not matched then insert values (s.id)");
        await ForgetAsync(); // Leaves only a checkpoint of each log.
        await DeleteJobsAsync();

        await RestrictAsync("staff");

        Assert.Equal("inserted moved plain replaced staff staged stored target", Restricted());
        Assert.Contains("residency", (await App.TryAsync("query", "copy stored to 'lake:a.csv'")).Error, StringComparison.Ordinal);
        var nodes = (await Http.GetFromJsonAsync<LineageView>("lineage", Responses.Json))!.Nodes;
        Assert.Equal(
            ["inserted", "moved", "plain", "staged", "target"],
            nodes.Where(node => node.Inputs.Contains("datasets/staff")).Select(node => node.Name).Order());

        (await Http.DeleteAsync("datasets/staff/policy")).EnsureSuccessStatusCode().Dispose();
        Assert.Equal("", Restricted());
    }

    [Fact]
    public async Task PolicyAndErasure_ReachWhatIsDropped_AndStayWhenItComesBack()
    {
        await UploadPeopleAsync("people");
        await SqlAsync("create table early as from people", "create table late as from people", "drop table early");
        await RestrictAsync("people");
        await SqlAsync("drop table late");

        await ForgetAsync();
        await SqlAsync("undrop table early", "undrop table late");

        Assert.Equal("early late people", Restricted());
        Assert.Empty(Holders("datasets", Email));
        Assert.Equal(await App.QueryAsync("from people order by all"), await App.QueryAsync("from early union from late order by all"));
    }

    [Theory]
    [InlineData("\"epochs\": 1")]
    [InlineData("\"model\": \"trees\"")]
    [Trait("Tier", "Long")]
    public async Task Policy_AfterAStreamAndATrainingAreDeleted_ReachesTheirOutputs(string setting)
    {
        await SqlAsync("create table raw as select range as a, 2.5 * range as b from range(50)");
        await App.RunAsync("run", App.Write("m.json", $$"""
            { "kind": "training", "name": "m", "data": { "dataset": "raw", "label": "b" }, {{setting}} }
            """));
        await App.RunAsync("stream", "apply", App.Write("s.json", """
            { "name": "s", "hub": "events", "from": "earliest", "columns": { "a": "BIGINT" }, "tables": { "raw": "raw" },
              "query": "select r.b from events e join raw r on r.a = e.a", "sinks": [{ "dataset": "streamed" }] }
            """));
        await App.RunAsync("send", "events", App.Write("a.jsonl", """{"a":1}"""));
        await Poll.UntilAsync(() => App.TryAsync("query", "from streamed"), run => run.ExitCode == 0);
        (await Http.DeleteAsync("streams/s")).EnsureSuccessStatusCode().Dispose();
        await DeleteJobsAsync();

        await RestrictAsync("raw");

        Assert.Equal("raw streamed", Restricted());
        Assert.Equal("m", Restricted("models"));
    }

    [Fact]
    public async Task Commit_WithManyDeletedSources_KeepsThoseThatExist()
    {
        await UploadPeopleAsync("people");
        await SqlAsync("create table copied as from people");
        var deleted = Enumerable.Range(0, LineageRecorder.PruneInterval).Select(i => new DataSource("datasets/staging", $"{i}"));

        var table = await App.Host.Services.GetRequiredService<TableCommitter>()
            .CommitAsync("copied", _ => new TableChange("WRITE") { Sources = [.. deleted] }, default);

        var lineage = TableLineage.Of(table!.Metadata);
        Assert.Equal("datasets/people", Assert.Single(lineage.Sources).Name);
        Assert.True(lineage.IsIncomplete);
    }

    private Task RestrictAsync(string dataset) =>
        PutAsync($"datasets/{dataset}/policy", new { regions = new List<string> { "westeurope" } });

    private string Restricted(string container = "datasets") => string.Join(' ', Directory
        .GetDirectories(Path.Combine(App.Root, "store", container))
        .Where(folder => File.Exists(Path.Combine(folder, DataUse.PolicyFile))).Select(Path.GetFileName).Order());
}
