using System.Net;
using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Pipeline.Governance;
using Pipeline.Streams;

namespace Pipeline.Tests.Streams.Posting;

/// <summary>Posts to the hubs of a running app.</summary>
[Trait("Tier", "Full")]
public sealed class PostTests : StreamingApp
{
    private const string Fills = "create source fills (symbol text, size int) with (hub = 'events', partition_key = 'symbol')";
    private const string Positions = "create materialized view positions as select symbol, sum(size) as size from fills group by symbol";
    private const string Fill = """{"symbol": "A", "size": 1}""";

    [Fact]
    public async Task Posts_FollowTheKeyOfTheirSources_AndCountOnce()
    {
        await PostAsync(HttpStatusCode.NoContent, """{"size": 0}""");
        await SqlAsync(Fills);
        for (var post = 0; post < 16; post++) await PostAsync(HttpStatusCode.NoContent, $$"""{{Fill}} {"size": 2}""", $"key-{post / 2}");
        await PostAsync(HttpStatusCode.Conflict, Fill, "key-0");
        await PostAsync(HttpStatusCode.BadRequest, Fill, new string('k', 256));
        await SqlAsync(Positions.Replace("group by", "where size > 0 group by", StringComparison.Ordinal), "flush");
        Assert.Equal("A,8 -,16", await App.QueryAsync("select coalesce(symbol, '-'), size from positions order by size"));

        await SqlAsync("create source sizes (size int) with (hub = 'events', partition_key = 'size')");
        Assert.Contains("(symbol VARCHAR), but the source 'sizes'", await PostAsync(HttpStatusCode.BadRequest, Fill));
        await SqlAsync("drop source sizes");
        await Poll.UntilAsync(async () => (await TryPostAsync(Fill, null, null)).Status, status => status == HttpStatusCode.NoContent);
    }

    [Fact]
    public async Task Retry_FindsInTheHubWhatAFailedAttemptHasSent()
    {
        await SqlAsync(Fills, Positions);
        var services = App.Host.Services;
        var events = Enumerable.Range(0, 10).Select(_ => new OutgoingEvent(Encoding.UTF8.GetBytes(Fill), "A")).ToList();
        var identity = PostIdentity.Of("key", "user:anna", "events", "", []);
        var halfway = new FailsHalfway(services.GetRequiredService<IEventHubSender>());
        var failing = ActivatorUtilities.CreateInstance<PostSender>(services, halfway);

        var error = await Assert.ThrowsAsync<UnavailableException>(() => failing.SendAsync("events", events, identity));
        Assert.True(await services.GetRequiredService<PostSender>().SendAsync("events", events, identity));

        await SqlAsync("flush");
        Assert.Equal("A,10", await App.QueryAsync("from positions"));
        Assert.Equal(503, (Responses.ProblemOf(error) as Microsoft.AspNetCore.Mvc.ContentResult)?.StatusCode);
    }

    [Fact]
    public async Task Submitter_NeedsAGrantOnEachSource_AndIsSummedUpInTheAuditLog()
    {
        var users = App.Host.Services.GetRequiredService<UserKeys>();
        var meter = await users.AddAsync("meter", "submitter", null, default);
        var analyst = await users.AddAsync("ida", "analyst", null, default);
        Assert.Contains("as it has no source", await PostAsync(HttpStatusCode.Forbidden, Fill, user: meter.Key));
        await SqlAsync(Fills);
        Assert.Contains("needs MODIFY on the source", await PostAsync(HttpStatusCode.Forbidden, Fill, user: meter.Key));
        await SqlAsync("grant select on source fills to meter");
        Assert.Contains("lacks MODIFY", await PostAsync(HttpStatusCode.Forbidden, Fill, user: meter.Key));

        await SqlAsync("grant modify on source fills to meter, ida");
        for (var post = 0; post < 20; post++) await PostAsync(HttpStatusCode.NoContent, Fill + Fill, $"{post}", meter.Key);
        await PostAsync(HttpStatusCode.Forbidden, Fill, user: analyst.Key);
        await SqlAsync("create source other (size int) with (hub = 'events')");
        Assert.Contains("'other'", await PostAsync(HttpStatusCode.Forbidden, Fill, user: meter.Key));

        await App.Host.Services.GetRequiredService<PostSums>().CloseAsync(DateTimeOffset.MaxValue);
        var log = await App.Host.Services.GetRequiredService<AuditLog>().ReadAsync(1_000, null, default);
        var posts = log.Records.Select(record => record.Entry).Where(entry => entry is { Who: "user:meter", What: "post" }).ToList();
        var sums = posts.Select(entry => entry.Detail.Split(' ', ',')).Where(words => words[0] == "posts:").ToList();
        // The posts may span the end of an hour.
        Assert.Equal((4, 2 * sums.Count), (posts.Count(entry => !entry.Allowed), posts.Count(entry => entry.Allowed)));
        Assert.Equal((20, 40), (sums.Sum(words => Convert.ToInt32(words[1], 10)), sums.Sum(words => Convert.ToInt32(words[4], 10))));
    }

    [Theory]
    [InlineData("fills.tsv", '\t')]
    [InlineData("fills.psv", '|')]
    public async Task Send_OfDelimitedText_LeavesOutItsHeader(string file, char separator)
    {
        var path = App.Write(file, "symbol,size\nA,1\nA,2\n".Replace(',', separator));

        Assert.Contains("2 events", await App.RunAsync("send", "events", path, "--partition-key", "symbol"));
        Assert.Contains("1 event,", await App.RunAsync("send", "events", path, "--query", "from input where size = 2"));
    }

    private async Task<string> PostAsync(HttpStatusCode expected, string body, string? key = null, string? user = null)
    {
        var (status, text) = await TryPostAsync(body, key, user);
        Assert.True(status == expected, $"{status}: {text}");
        return text.Replace("\\u0027", "'", StringComparison.Ordinal);
    }

    private async Task<(HttpStatusCode Status, string Text)> TryPostAsync(string body, string? key, string? user)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, "hubs/events/events") { Content = new StringContent(body) };
        if (key is not null) request.Headers.Add(PostIdentity.Header, key);
        if (user is not null) request.Headers.Add("x-functions-key", user);
        using var response = await Http.SendAsync(request);
        return (response.StatusCode, await response.Content.ReadAsStringAsync());
    }

    private sealed class FailsHalfway(IEventHubSender inner) : IEventHubSender
    {
        public async Task SendAsync(string hub, IReadOnlyList<OutgoingEvent> events, CancellationToken cancellationToken = default)
        {
            await inner.SendAsync(hub, [.. events.Take(events.Count / 2)], cancellationToken);
            throw new EventHubException("The connection broke.") { IsUnreachable = true };
        }

        public Task<int> CountPartitionsAsync(string hub, CancellationToken cancellationToken = default) =>
            inner.CountPartitionsAsync(hub, cancellationToken);
    }
}
