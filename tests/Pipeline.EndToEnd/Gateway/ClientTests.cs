using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.RegularExpressions;
using Pipeline.EndToEnd.Cli;
using Pipeline.EndToEnd.Fixtures;
using Pipeline.Tests.Storage;

namespace Pipeline.EndToEnd.Gateway;

/// <summary>Real PostgreSQL clients list tables and columns, and run queries with parameters.</summary>
[Collection(GatewayTests.Name)]
public sealed class ClientTests(GatewaySite site)
{
    private string Url => $"postgresql://anyone:{site.KeyOf("analyst")}@{site.Server.Address}/pipeline";

    [Theory]
    [InlineData(@"\dt sal*", "public,sales,table,submitter")]
    [InlineData(@"\d", "public,north,view,submitter\n")]
    [InlineData(@"\dm+", "public,totals,materialized view,submitter,permanent")]
    [InlineData(@"\d sales", "id,integer,,,\nregion,text,,,\namount,\"numeric(10,2)\",,,\nday,date,,,\ntags,text[],,,")]
    [InlineData(@"\d+ public.north", "amount,\"numeric(10,2)\"")]
    [InlineData(@"\d+ totals", "region,text")]
    [InlineData(@"\dn", "public,pipeline")]
    [InlineData(@"\l+", "pipeline,analyst,UTF8")]
    [InlineData("select amount, tags from sales where id = 3; select version()", "3.75,\"{a,\"\"b c\"\"}\"\nversion\nPostgreSQL 15")]
    public async Task Psql_Command_PrintsThis(string command, string expected) =>
        Assert.Contains(expected, (await ClientPrograms.RunAsync("psql", Url, "-X", "--csv", "-c", command)).Expect(0).Out);

    [Fact]
    public async Task Psql_QueryWithParameters_GivesItsRows()
    {
        using var folder = new TemporaryFolder();
        await File.WriteAllTextAsync(folder["query.sql"], @"select count(*) from sales where region = $1 and id > $2 \bind north 3 \g");

        Assert.Equal("3\n", (await ClientPrograms.RunAsync("psql", Url, "-XAt", "-f", folder["query.sql"])).Expect(0).Out);
    }

    [Theory]
    [InlineData(false)]
    [LongData(true)]
    public async Task PsycopgAndSqlAlchemy_TheirChecks_Pass(bool isPostgres) =>
        (await ClientPrograms.RunAsync("python", Source("clients.py"), isPostgres ? site.PostgresUrl("analyst") : Url)).Expect(0);

    [Theory]
    [InlineData(false)]
    [LongData(true)]
    public async Task Jdbc_MetadataAndPreparedQuery_AreRight(bool isPostgres)
    {
        var driver = Environment.GetEnvironmentVariable("PIPELINE_TEST_JDBC");
        Requires.That(File.Exists(driver), "This test needs the path of PostgreSQL's JDBC driver in PIPELINE_TEST_JDBC.");
        var server = isPostgres ? site.PostgresServer : site.Server;
        var url = $"jdbc:postgresql://{server.Address}/pipeline?user=anyone&password={site.KeyOf("analyst")}";

        var outcome = await ClientPrograms.RunAsync("java", "-XX:TieredStopAtLevel=1", "-cp", driver!, Source("JdbcClient.java"), url);

        Assert.Equal(
            [
                "information_schema; pg_catalog; public", "sales TABLE", "totals MATERIALIZED VIEW; north VIEW",
                "id int4 0; region text 0; amount numeric 2; day date 0; tags _text 0",
                .. Enumerable.Repeat("2 2.50 2026-01-03 [a, b c]; 4 5.00 2026-01-05 [a, b c]", 7),
            ],
            outcome.Expect(0).Out.TrimEnd().Split('\n'));
    }

    [Fact]
    public async Task Gateway_Tls_IsOfferedAndIsNeededBeyondLoopback()
    {
        using var folder = new TemporaryFolder();
        await File.WriteAllTextAsync(folder["server.pem"], Certificate());
        string[] gateway = ["gateway", "--url", $"{site.App.Http.BaseAddress}", "--port", "0", "--listen"];

        var plain = await PipelineCommand.RunAsync(folder.Path, [.. gateway, "0.0.0.0"]);
        await using var secure = PipelineCommand.Start(folder.Path, [.. gateway, "127.0.0.1", "--certificate", "server.pem"]);
        var url = await UrlAsync(secure, site.KeyOf("analyst"));
        var verified = await ClientPrograms.RunAsync(
            "psql", $"{url}?sslmode=verify-full&sslrootcert={folder["server.pem"]}", "-XAtc", "select count(*) from sales");
        secure.Interrupt();

        Assert.Contains("needs --certificate", plain.Expect(2).Error);
        Assert.Equal("10\n", verified.Expect(0).Out);
        (await secure.EndAsync()).Expect(0);
    }

    [Fact]
    public async Task Serve_WithBothPorts_AnswersInTheDialectOfEach()
    {
        using var folder = new TemporaryFolder();
        await using var app = await ServedApp.StartAsync(folder.Path, "--sql-port", "0", "--postgres-port", "0");

        var outcome = await ClientPrograms.RunAsync("psql", await UrlAsync(app.Command, app.Key), "-XAtc",
            "create table t (n int); insert into t values (1), (2); update t set n = 3 where n = 1; select sum(n) from t; drop table t");

        Assert.Equal("CREATE TABLE\nINSERT 0 2\nUPDATE 1\n5\nDROP TABLE\n", outcome.Expect(0).Out);
        var postgres = await ClientPrograms.RunAsync("psql", await UrlAsync(app.Command, app.Key, "PostgreSQL endpoint"), "-XAtc",
            "create schema s; create table s.t as select 7 / 2 n; create index on s.t (n); comment on table s.t is ''; analyze; table s.t");
        Assert.Equal("CREATE SCHEMA\nSELECT 1\nCREATE INDEX\nCOMMENT\nANALYZE\n3\n", postgres.Expect(0).Out);
    }

    private static async Task<string> UrlAsync(PipelineCommand command, string key, string line = "SQL endpoint") =>
        Regex.Match(await command.OutLineAsync(line), @"postgresql://\S+").Value.Replace("://", $"://anyone:{key}@");

    private static string Source(string name) => Path.Combine(Repository.Root, "tests", "Pipeline.EndToEnd", "Gateway", name);

    private static string Certificate()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var (request, names) = (new CertificateRequest("CN=gateway", key, HashAlgorithmName.SHA256), new SubjectAlternativeNameBuilder());
        names.AddIpAddress(IPAddress.Loopback);
        request.CertificateExtensions.Add(names.Build());
        using var certificate = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        return $"{certificate.ExportCertificatePem()}\n{key.ExportPkcs8PrivateKeyPem()}";
    }
}
