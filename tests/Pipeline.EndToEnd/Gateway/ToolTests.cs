using System.Diagnostics;
using Npgsql;
using Pipeline.EndToEnd.Cli;
using Pipeline.EndToEnd.Fixtures;
using Pipeline.Tests.Storage;

namespace Pipeline.EndToEnd.Gateway;

/// <summary>Unmodified tools list tables, read with parameters, and write. The scripts in Tools have their checks.</summary>
[Collection(PostgresPortTests.Name)]
public sealed class ToolTests(GatewaySite site)
{
    private string Url => site.PostgresUrl("operator");

    [Fact]
    public async Task PandasToSql_ItsChecks_Pass() => (await ClientPrograms.RunAsync("python", Source("use_to_sql.py"), Url)).Expect(0);

    [Fact]
    public async Task NodePostgres_ItsChecks_Pass()
    {
        await NodeTools.InstallAsync();
        await RunAsync("node", "use_node.mjs");
    }

    [Fact]
    public async Task Psql_CopyInAWindowsEncoding_KeepsTheFile()
    {
        using var folder = new TemporaryFolder();
        byte[] file = [.. "id,name\n1,\"a,"u8, 0x80, 0xE9, .. "\"\n2,\n3,\"\"\n"u8];
        await File.WriteAllBytesAsync(folder["in.csv"], file);
        await File.WriteAllTextAsync(folder["script.sql"], $"""
            create table by_psql (id int primary key check (id > 0), name text);
            \copy by_psql from '{folder["in.csv"]}' csv header
            \copy (select * from by_psql order by id) to '{folder["out.csv"]}' with (format csv, header)
            \encoding UTF8
            select name from by_psql where id = 1;
            \d by_psql
            """);

        var outcome = await ClientPrograms.RunAsync(
            "psql", $"{Url}?client_encoding=WIN1252", "-X", "-v", "ON_ERROR_STOP=1", "-f", folder["script.sql"]);

        Assert.Matches(@"(?s)COPY 3.*a,€é.*not null.*PRIMARY KEY, btree \(id\).*CHECK", outcome.Expect(0).Out);
        Assert.Equal(file, await File.ReadAllBytesAsync(folder["out.csv"]));
    }

    [Theory]
    [Trait("Tier", "Long")]
    [InlineData("superset/bin/python", "use_superset.py")]
    [InlineData("connectorx/bin/python", "use_connectorx.py")]
    [InlineData("adbc/bin/python", "use_adbc.py")]
    [InlineData("ibis/bin/python", "use_ibis.py")]
    [InlineData("/usr/bin/python3", "use_asyncpg.py")]
    [InlineData("/usr/bin/python3", "use_pgcli.py")]
    [InlineData("/usr/bin/python3", "use_odbc.py")]
    [InlineData("/usr/bin/Rscript", "use_dbplyr.R")]
    public async Task Tool_ItsChecks_Pass(string program, string script)
    {
        var tools = Environment.GetEnvironmentVariable("PIPELINE_TEST_TOOLS");
        Requires.That(tools is not null, "This test needs the tools of .ci/tools.txt, in PIPELINE_TEST_TOOLS.");
        await RunAsync(Path.Combine(tools!, program), script);
    }

    [Fact]
    public async Task Statements_OfTheShapeOfOtherTools_GiveTheRowsOfPostgres()
    {
        await using var theirs = await ScratchPostgres.CreateAsync();
        await using var ours = await site.OpenPostgresAsync("operator");

        await Assert.AllAsync((await File.ReadAllTextAsync(Source("shapes.sql"))).ReplaceLineEndings("\n").Split("\n\n"), async sql =>
            Assert.Equal(await RowsAsync(theirs.Connection, sql), await RowsAsync(ours, sql)));

        static async Task<string[]> RowsAsync(NpgsqlConnection connection, string sql) =>
            (await connection.TextAsync(sql, withNames: true)).Split("; ");
    }

    private static string Source(string name) => Path.Combine(Repository.Root, "tests", "Pipeline.EndToEnd", "Gateway", "Tools", name);

    private async Task RunAsync(string program, string script)
    {
        await using var command = PipelineCommand.Start(new ProcessStartInfo(program, [Source(script), Url]));
        (await command.EndAsync(TimeSpan.FromMinutes(15))).Expect(0);
    }
}
