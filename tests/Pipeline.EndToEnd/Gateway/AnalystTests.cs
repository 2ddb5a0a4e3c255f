using System.Net;
using System.Text;

namespace Pipeline.EndToEnd.Gateway;

/// <summary>What an analyst may do over HTTP, and a reader still may not.</summary>
[Trait("Tier", "Quick")]
[Collection(GatewayTests.Name)]
public sealed class AnalystTests(GatewaySite site)
{
    [Theory]
    [InlineData("reader", "POST", "api/query", "select 1")]
    [InlineData("reader", "POST", "api/query?job=1", "select 1")]
    [InlineData("analyst", "POST", "api/query?job=1",
        """{ "kind": "batch", "name": "j", "query": "select 1 n", "output": { "dataset": "d" } }""")]
    [InlineData("reader", "GET", "api/catalog", null)]
    [InlineData("reader", "GET", "api/datasets/sales/rows?format=csv", null)]
    [InlineData("analyst", "POST", "api/jobs", """{ "kind": "batch", "name": "j", "query": "select 1" }""")]
    [InlineData("analyst", "POST", "api/query",
        """{ "kind": "batch", "name": "j", "query": "select 1 n", "output": { "dataset": "d" } }""")]
    [InlineData("analyst", "POST", "api/query", """
        { "kind": "batch", "name": "j", "query": "select 1 n", "sink": { "postgres": "db", "table": "t" } }
        """)]
    [InlineData("analyst", "POST", "api/query",
        """{ "kind": "workflow", "name": "j", "steps": { "a": { "query": "delete from sales" } } }""")]
    [InlineData("analyst", "DELETE", "api/jobs/of-another", null)]
    [InlineData("analyst", "PUT", "api/datasets/sales/files/a.csv", "id\n1\n")]
    public async Task Request_BeyondTheRole_IsForbidden(string role, string method, string path, string? body)
    {
        using var response = await SendAsync(role, method, path, body);

        Assert.Equal(HttpStatusCode.Forbidden, response.StatusCode);
    }

    [Fact]
    public async Task Dataset_AsAFile_HasAllRowsOfItsLatestVersion()
    {
        await using var connection = await site.OpenAsync("submitter");
        await connection.ExecuteAsync("""
            create table parted partitioned by (part) as select range % 3 as part, range as id, '=A' as text from range(3000);
            delete from parted where id = 7
            """);

        using var all = await SendAsync("analyst", "GET", "api/datasets/parted/rows?format=csv&excel=1");
        using var some = await SendAsync("analyst", "GET", "api/datasets/parted/rows?format=jsonl&top=1500");

        var lines = (await all.Content.ReadAsStringAsync()).TrimEnd().Split("\r\n");
        Assert.Equal(("parted.csv", "part,id,text"), (all.Content.Headers.ContentDisposition!.FileName, lines[0]));
        Assert.Equal(Enumerable.Range(0, 3000).Where(id => id != 7).Select(id => $"{id % 3},{id},'=A").Order(), lines.Skip(1).Order());
        Assert.Equal(1500, (await some.Content.ReadAsStringAsync()).Count('\n'.Equals));
    }

    private async Task<HttpResponseMessage> SendAsync(string role, string method, string path, string? body = null)
    {
        using var request = new HttpRequestMessage(new(method), path) { Headers = { { "x-functions-key", site.KeyOf(role) } } };
        if (body is not null) request.Content = new StringContent(body, Encoding.UTF8);
        return await site.App.Http.SendAsync(request);
    }
}
