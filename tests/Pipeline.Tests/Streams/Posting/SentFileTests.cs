namespace Pipeline.Tests.Streams.Posting;

/// <summary><c>send</c> learns from the app who reads a hub.</summary>
public sealed class SentFileTests : StreamingApp
{
    [Fact]
    public async Task File_IsMatchedToTheSource_OrRefusedBeforeItsFirstEvent()
    {
        await NoticesAsync("""
            create source payments (payer varchar, payee varchar, amount int)
            with (hub = 'events', format = 'csv', primary_key = ('payer'));
            create materialized view paid as select payer, sum(amount) as total from payments group by payer
            """);
        var changes = Enumerable.Range(1, 12_000).Select(amount => $"shop;{(amount % 2 == 0 ? 'a' : 'b')};{amount}");

        var refused = await App.TryAsync("send", "events", App.Write("bad.csv", "payee;payer;amount\nshop;c;1\nshop;c;much\n"));
        await App.RunAsync("send", "events", App.Write("good.csv", $"payee;payer;amount\n{string.Join('\n', changes)}\n"));

        Assert.Equal((3, true), (refused.ExitCode, refused.Error.Contains("line 3 has 'much'", StringComparison.Ordinal)));
        await NoticesAsync("flush");
        await ExpectAsync("a,12000 b,11999", "from paid order by payer");
    }

    [Fact]
    public async Task JoinedSourceOfASpec_IsAskedToo()
    {
        await App.RunAsync("stream", "apply", App.Write("pairs.json", """
            { "hub": "trades", "columns": { "id": "BIGINT", "t": "TIMESTAMP" }, "eventTime": "t",
              "join": { "paid": { "hub": "events", "columns": { "id": "BIGINT", "t": "TIMESTAMP" }, "eventTime": "t" } },
              "query": "select a.id from trades a join paid b on a.id = b.id and b.t between a.t and a.t + interval 1 minute" }
            """));

        var run = await App.TryAsync("send", "events", App.Write("bad.jsonl", """{"id": "one"}"""));

        Assert.Contains("line 1 has 'one' in column 'id'", run.Error, StringComparison.Ordinal);
    }
}
