using Pipeline.Governance;
using Pipeline.Sql;

namespace Pipeline.Tests.Governance;

/// <summary>An erasure reaches more than the identifier, and names what it leaves.</summary>
[Trait("Tier", "Full")]
public sealed class ErasureReportTests : GovernedApp
{
    [Fact]
    public async Task Forget_AfterTheRowOrItsColumnWasDeleted_NamesTheTablesAndTheirCopies()
    {
        foreach (var dataset in (string[])["people", "dropped", "retyped"]) await UploadPeopleAsync(dataset);
        await SqlAsync(
            "create table badges as select id, name from people", "copy badges to 'lake:badges.csv'", "delete from people where id = 2",
            "alter table dropped drop email", "alter table retyped drop email", "alter table retyped add email integer",
            "create table unrelated as select 'bob@example.org' as email", "create table unrelated_copy as from unrelated");
        await DeleteJobsAsync();

        var report = await ForgetAsync();

        Assert.Contains(new SubjectPlace("earlier versions", "people", 1), report.Found);
        AssertNames(report, "form: 'badges'", "form: 'the file lake:badges.csv'", "'dropped', which no longer has the column 'email'",
            "dataset 'retyped', if a statement", "the audit log");
        Assert.DoesNotMatch("unrelated|'people'", Remains(report));
        Assert.Empty(Holders("datasets", Email));
        AssertNames(await ForgetAsync(), "searched: 'badges'", "'dropped', which no longer has");
    }

    [Fact]
    public async Task Forget_ValueInDefinitions_LeavesAndReportsThem()
    {
        const string Filter = $"from t where email <> '{Email}'";
        await SqlAsync(
            $"create table t (email text constraint opt_out check (email <> '{Email}'), boss text default '{Email}', \"{Email}\" int)",
            $"comment on table t is 'Ask {Email}'", $"comment on column t.boss is '{Email}'", $"comment on schema public is '{Email}'",
            $"create view plain as {Filter}", $"create materialized view stored as select email {Filter}");
        await App.RunAsync("subscriptions", "add", App.Write("mailing.json", $$"""
            { "kind": "batch", "name": "mailing", "query": "select email {{Filter}}" }
            """));

        var report = await ForgetAsync();

        AssertNames(report, "constraint 'opt_out' of dataset 't'", "default of column 'boss'", "a column name of dataset 't'",
            "comment of dataset 't'", "comment on column 'boss'", "comment of schema 'public'", "query of view 'plain'",
            "query of dataset 'stored'", "spec of subscription 'mailing'");
        Assert.Contains("subscriptions/mailing.json", Holders("jobs", Email));
    }

    [Theory]
    [InlineData(Email)]
    [LongData("zoë.o'hara@example.org")]
    public async Task Forget_RowInStatements_LeavesNothingOfItInJobs(string email)
    {
        var row = $"(918273645, {SqlText.Literal(email)}, '{Name}')";
        var others = string.Concat(Enumerable.Range(0, 800).Select(i => $"({i}, 'z{i}@a.org'::text, 'A'), "));
        await SqlAsync("create table t (id int, email text, name text)", "insert into t values (1, 'a', 'Kept'), (2, 'zz', 'A')");
        string[] specs =
        [
            Spec("short", $"-- {Name}\ninsert into t values (-1, 'a', 'A'), (-2, 'zz', 'A'), {row}"),
            Spec("long", $"insert into t values {others}{row}"),
            Spec("copied", $"insert into t {PackedValues.Select([["5", "6"], ["b", email], ["B", Name]])}"),
            Spec("script", $"insert into t values {row}; select 1"),
            Spec("bound", "update t set name = $n where email = $e", $$""", "parameters": { "e": "{{email}}", "n": "{{Name}}" }"""),
        ];
        foreach (var spec in specs) await App.RunAsync("run", spec);
        await SqlAsync($"insert into t values {row}", "delete from t where id = -1");

        await ForgetAsync(email);

        Assert.All((string[])[Name, "918273645", "example.org"], text => Assert.Empty(Holders("jobs", text)));
        Assert.Contains(Holders("jobs", "Kept"), file => file.EndsWith("spec.json", StringComparison.Ordinal));
        Assert.DoesNotContain(Name, await Http.GetStringAsync("jobs"), StringComparison.Ordinal);
        foreach (var id in specs.Select(Path.GetFileNameWithoutExtension))
        {
            using var restart = await Http.PostAsync($"jobs/{id}/restart", null);
            Assert.Contains("An erasure has removed", await restart.Content.ReadAsStringAsync(), StringComparison.Ordinal);
        }
    }

    private static void AssertNames(SubjectReport report, params string[] places) => Assert.All(places, place =>
        Assert.True(Remains(report).Contains(place, StringComparison.Ordinal), Remains(report)));
}
