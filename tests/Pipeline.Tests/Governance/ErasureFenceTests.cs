using Pipeline.Governance;
using Pipeline.Storage;
using Pipeline.Tests.InProcess;

namespace Pipeline.Tests.Governance;

[Trait("Tier", "Full")]
public sealed class ErasureFenceTests
{
    [Fact]
    public async Task Query_WhoseRecordIsWrittenAfterAnErasure_LosesItsText()
    {
        // The erasure runs on another host than the queries.
        await using var cluster = await TestCluster.StartFlexAsync(seed: 2);
        var sql = new ClusterSession(cluster) { Host = cluster.Hosts[0] };
        var buffer = cluster.Hosts[0].Get<QueryBuffer>();
        for (var passed = 0; passed < 3; passed++)
        {
            // The reservation, the read of the fence, or the write of the records.
            using var held = cluster.Storage.Hold(request => request is { Container: QuerySegment.Container, Host: 0 }, passed);
            await sql.RunAsync("select 'zoe@example.org', 'asthma'");
            var writing = buffer.FlushAsync();
            await held.Sent;

            Assert.IsType<Reply.Done>(await sql.SendAsync(HttpMethod.Post, "subjects/forget", """{ "match": ["mail=zoe@example.org"] }"""));
            held.Release();
            await writing;

            Assert.Equal(Enumerable.Repeat(DataSubject.Blank, passed + 1), await StoredSqlAsync(cluster.Storage.Objects));
            cluster.Clock.Advance(TimeSpan.FromMinutes(1));
        }

        await sql.RunAsync("select 'later'");
        await buffer.FlushAsync();
        Assert.Contains("select 'later'", await StoredSqlAsync(cluster.Storage.Objects));
    }

    private static async Task<List<string?>> StoredSqlAsync(IObjectStore store)
    {
        var texts = new List<string?>();
        await foreach (var segment in QuerySegment.ListAsync(store, default))
            texts.AddRange((await segment.ReadAsync(store, default))!.Value.Value.Select(record => record.Sql));
        return texts;
    }
}
