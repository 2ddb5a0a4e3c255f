namespace Pipeline.Tests.Governance;

/// <summary>Pseudonyms and retention hold for what jobs write and copy.</summary>
[Trait("Tier", "Full")]
public sealed class ProtectedOutputTests : GovernedApp
{
    [Fact]
    public async Task Output_WithoutAPseudonymisedOrRetentionColumn_IsRejected()
    {
        const string Renamed = "select id, email as mail from raw";
        const string Missing = "no column 'email' to pseudonymise";
        await UploadPeopleAsync("raw");
        await UploadPeopleAsync("safe", "--pseudonyms", "email");
        await SqlAsync("create materialized view stored as from raw", "create table visits as select current_date as seen");
        await App.RunAsync("datasets", "pseudonyms", "stored", "email");
        await PutAsync("datasets/visits/retention", new { column = "seen", keep = "30d" });

        await AssertFailsAsync(Missing, "query", $"create or replace table safe as {Renamed}");
        await AssertFailsAsync(Missing, "query", $"create or replace materialized view stored as {Renamed}");
        await AssertFailsAsync(Missing, "run", Spec("append", Renamed, """, "output": { "dataset": "safe", "mode": "append" }"""));
        await AssertFailsAsync(Missing, "stream", "apply", App.Write("renamed.json", """
            { "name": "renamed", "hub": "events", "columns": { "email": "VARCHAR" }, "query": "select email as mail from events",
              "sinks": [{ "dataset": "safe" }] }
            """));
        await AssertFailsAsync("rows expire", "query", "create or replace table visits as select seen as other from visits");
        await AssertFailsAsync("rows expire", "query", "create or replace table visits as select seen::text as seen from visits");
        await AssertFailsAsync("rows expire", "upload", "people.csv", "visits", "--replace");

        await SqlAsync(
            "create or replace table safe as from raw", "insert into safe (id) values (3)",
            "create or replace table visits as select seen::timestamp as seen from visits");
        Assert.All(Holders("datasets", Email), file => Assert.Matches("^(raw|visits)/", file));
    }

    [Fact]
    public async Task Rotation_WithCopies_RemapsOrNamesThemAndErasureStillFindsThem()
    {
        await UploadPeopleAsync("safe", "--pseudonyms", "email");
        await SqlAsync(
            "create table copied as from safe", "insert into copied (id, email) values (3, 'n/a')",
            "create materialized view stored as select id, email, email as who from safe");

        var notes = (await App.TryAsync("pseudonym", "rotate")).Error;

        Assert.Equal("2", await App.QueryAsync("select count(*) from safe join copied using (email)"));
        Assert.Equal("n/a", await App.QueryAsync("select email from copied where id = 3"));
        Assert.DoesNotContain("copied keeps", notes, StringComparison.Ordinal);
        Assert.Contains("is a materialized view. Refresh it.", notes, StringComparison.Ordinal);
        Assert.Contains("stored keeps old pseudonyms in email, who", notes, StringComparison.Ordinal);
        Assert.DoesNotContain("safe keeps", notes, StringComparison.Ordinal);
        const string Join = "select count(*) as n from safe join stored on who = safe.email";
        const string Outdated = "stored.who, match none in safe.email";
        await AssertFailsAsync(Outdated, "query", Join);
        await AssertFailsAsync(Outdated, "run", Spec("joined", Join));
        Assert.Equal("2", await App.QueryAsync("select count(*) from safe join stored using (id)"));
        await ForgetAsync();
        Assert.Equal("1", await App.QueryAsync("select id from stored union select id from copied where id < 3"));

        // The advice works.
        await SqlAsync("refresh materialized view stored");
        Assert.Equal("1", await App.QueryAsync("select count(*) from safe join copied using (email) join stored on who = safe.email"));
        Assert.Contains("\"outdatedCopies\":{}", await Http.GetStringAsync("pseudonyms"), StringComparison.Ordinal);
    }

    private async Task AssertFailsAsync(string message, params string[] command)
    {
        var run = await App.TryAsync(command);
        Assert.True(run.ExitCode != 0 && run.Error.Contains(message, StringComparison.Ordinal), $"{run.ExitCode}: {run.Error}");
    }
}
