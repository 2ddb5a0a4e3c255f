namespace Pipeline.Tests.Cli;

/// <summary>A command fails where pseudonyms would make it miss a person's rows.</summary>
[Trait("Tier", "Full")]
public sealed class PseudonymSafetyTests
{
    private const string Anna = "anna@example.org";

    [Fact]
    public async Task Condition_OnARealValue_IsRejected()
    {
        await using var app = await WithPeopleAsync();

        string[] statements =
        [
            $"delete from people where email = '{Anna}'", $"update people set n = 0 where email not in ('{Anna}')",
            $"delete from people where lower(email) = '{Anna}'", "delete from people where email like 'anna@%'",
        ];
        foreach (var sql in statements)
            Assert.Contains("is pseudonymised", (await app.TryAsync("query", sql)).Error, StringComparison.Ordinal);
        var bound = await app.TryAsync("query", "delete from people where email = $who", "--set", $"who={Anna}");
        Assert.Contains("is pseudonymised", bound.Error, StringComparison.Ordinal);
        var pseudonym = await app.QueryAsync("select email from people");
        await app.RunAsync("query", $"delete from people where email <> '' and email = '{pseudonym}'");

        Assert.Equal("0", await app.QueryAsync("select count(*) from people"));
    }

    [Fact]
    public async Task App_ThatIsRestoredWithoutItsKeys_WaitsForThem()
    {
        await using var app = await WithPeopleAsync();
        await using var restored = new AppFolder();
        await app.RunAsync("backup", "b.zip");
        await restored.RunAsync("restore", app["b.zip"]);
        string[] insert = ["query", $"insert into people values ('{Anna}', 2)"];

        foreach (var command in (string[][])[insert, ["subject", "forget", $"email={Anna}"]])
        {
            var run = await restored.TryAsync(command);
            Assert.True(run.ExitCode != 0 && run.Error.Contains("without its pseudonym keys", StringComparison.Ordinal), run.Error);
        }

        File.Copy(Path.Combine(app.Root, "store/pseudonym-keys/ring"), Path.Combine(restored.Root, "store/pseudonym-keys/ring"));
        await restored.RunAsync(insert);
        Assert.Equal("1", await restored.QueryAsync("select count(distinct email) from people"));
    }

    private static async Task<AppFolder> WithPeopleAsync()
    {
        var app = new AppFolder();
        await app.RunAsync("query", $"create table people as select '{Anna}' email, 1 n");
        await app.RunAsync("datasets", "pseudonyms", "people", "email");
        return app;
    }
}
