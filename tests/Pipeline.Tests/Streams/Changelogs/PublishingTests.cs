using System.Text.Json.Nodes;
using Pipeline.Storage;
using Pipeline.Streams;
using Pipeline.Tests.Streams.Cost;

namespace Pipeline.Tests.Streams.Changelogs;

/// <summary>A followed view publishes each checkpoint ahead of its table, and a reader changes between the two at any point.</summary>
[Trait("Tier", "Full")]
public sealed class PublishingTests : IAsyncLifetime
{
    private const string Rows = "select k, v from s";
    private const string Totals = "select k, sum(v)::bigint as v from s group by k";

    private LiveViewBed Live { get; } = new(partitions: 1);
    private int _sent;

    public async ValueTask InitializeAsync() => await Live.DefineSourceAsync();

    public async ValueTask DisposeAsync() => await Live.DisposeAsync();

    [Theory]
    [InlineData(Rows, null)]
    [InlineData(Totals, null)]
    [LongData(Totals, "k")]
    public async Task Subscriber_ThatLeftAheadOfTheTable_GoesOnLater_WithoutAReset(string query, string? key)
    {
        var copy = await FollowAsync(query, key, events: 34);
        Assert.NotEqual(await TableAsync(), Show(copy));

        // The subscriber's lease ends, so the view publishes none of these events.
        Live.Bed.Time.Advance(TimeSpan.FromMinutes(5));
        await SendAsync(events: 3);
        await Live.FlushAsync("v");
        await copy.CatchUpAsync();

        Assert.Equal(await TableAsync(), Show(copy));
        Assert.Equal(1, copy.Resets);
    }

    [Fact]
    public async Task Subscriber_AheadOfTheTable_FollowsAReplacedView_WithoutAReset()
    {
        var copy = await FollowAsync(Rows, null, events: 5);
        await SendAsync(events: 2);

        await Live.DefineViewAsync("v", "select k, -v as v from s");
        await SendAsync(events: 2);
        await Live.FlushAsync("v");
        await copy.CatchUpAsync();

        Assert.Equal(9, copy.Rows.Count);
        Assert.Equal(await TableAsync(), Show(copy));
        Assert.Equal(1, copy.Resets);
    }

    [Fact]
    public async Task Changelog_ExpiresWithoutFurtherEvents_AndResetsASubscriberThatNeedsIt()
    {
        var copy = await FollowAsync(Rows, null, events: 5);
        await SendAsync(events: 70);
        Assert.NotEmpty(await ChangelogFilesAsync());

        for (var hours = 0; hours < 2; hours++) await PassAsync(TimeSpan.FromHours(13));
        Assert.Empty(await ChangelogFilesAsync());
        await copy.CatchUpAsync();

        Assert.Equal(await TableAsync(), Show(copy));
        Assert.Equal((75, 2), (copy.Rows.Count, copy.Resets));
    }

    [Fact]
    public async Task Erasure_TakesItsRowsOutOfAllThatWasPublished()
    {
        await FollowAsync(Rows, null, events: 40);
        Assert.NotEmpty(await ChangelogFilesAsync());

        await Live.Host.Subjects.EraseAsync("v", new DataSubject([new SubjectKey("k", "key1")]), default);

        Assert.Empty(await ChangelogFilesAsync());
        var head = (await Live.Host.Get<ViewHeads>().FindAsync("v", default))!;
        var published = new ChangeSplit(new([], [.. head.Writers[0].Tail.SelectMany(entry => entry.Blobs())]), SplitFiles.None);
        var keys = await Live.Host.Get<Changelog>().ReadAsync(head.Table, published, new(["k"], "k"), (0, 100), default).SingleAsync();
        Assert.Equal(["key0", "key2"], keys.Select(row => row.Json).Distinct().Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task Cursor_OfAnEarlierVersion_GoesOnWithTheChangesSinceItsVersion()
    {
        await Live.DefineViewAsync("v", Rows);
        await SendAsync(events: 2);
        await Live.FlushAsync("v");
        var table = await Live.TableAsync("v");
        var stored = $"{RecordFingerprint.Of(table.Metadata.Id + table.Metadata.SchemaString).Hash}.{table.Version}.{table.Version}.0.0";
        await SendAsync(events: 1);
        await Live.FlushAsync("v");

        var page = await ReadAsync(stored);

        Assert.Equal((false, true, """["key2",2]"""), (page.Reset, page.IsConsistent, Assert.Single(page.Inserted).GetRawText()));
    }

    [Fact]
    public async Task Subscription_WithMatches_HasOnlyThoseKeys_AndIsResetByOtherMatches()
    {
        await FollowAsync(Totals, null, events: 3);
        var first = await ReadAsync(null, "k=key0", "K=key2", "k=it's");
        await SendAsync(events: 2);

        var next = await ReadAsync(first.Cursor, "k=key0", "K=key2", "k=it's");
        var other = await ReadAsync(next.Cursor, "v=5");

        Assert.Equal(["""["key0",0]""", """["key2",2]"""], first.Inserted.Select(row => row.GetRawText()).Order(StringComparer.Ordinal));
        Assert.Equal(["""["key0",0]""", """["key0",3]"""], next.Deleted.Concat(next.Inserted).Select(row => row.GetRawText()));
        Assert.Equal((true, """["key1",5]"""), (other.Reset, Assert.Single(other.Inserted).GetRawText()));
        (string Match, string Words)[] invalid = [("kk=a", "no column 'kk'"), ("v=many", "'many' is no value"), ("k", "COLUMN=VALUE")];
        foreach (var (match, words) in invalid)
        {
            var error = await Assert.ThrowsAsync<SpecException>(() => ReadAsync(null, match));
            Assert.Contains(words, error.Message, StringComparison.Ordinal);
        }
    }

    [Theory]
    [InlineData(null, 40, 60)]
    [InlineData("2s", 1, 20)]
    public async Task Latency_OfAFollowedView_DecidesHowOftenItWrites(string? latency, int least, int most)
    {
        await Live.DefineViewAsync("v", Rows, latency is null ? [] : new JsonObject { ["latency"] = latency });
        var copy = new ViewCopy(Live, "v");
        await copy.CatchUpAsync();
        var writes = 0;
        Live.Bed.Store.After = call => Task.FromResult(Interlocked.Add(ref writes, call.Method == "PUT" ? 1 : 0));

        for (var second = 0; second < 10; second++) await Live.RunSecondAsync(() => Live.Send(0, "a", _sent++));

        Assert.InRange(writes, least, most);
        await copy.CatchUpAsync();
        Assert.InRange(copy.Rows.Count, _sent - 9, _sent);
    }

    private static List<string> Show(ViewCopy copy) => [.. copy.Rows.Select(row => $"{row[0]} {row[1]}").Order(StringComparer.Ordinal)];

    private Task<List<string>> TableAsync() => Live.ReadAsync("v", "concat_ws(' ', k, v)");

    private async Task<List<string>> ChangelogFilesAsync() =>
        (await Live.Bed.ListAsync(StateStore.Container)).FindAll(path => path.StartsWith("v/changes/", StringComparison.Ordinal));

    private async Task<ViewChanges> ReadAsync(string? cursor, params string[] matches) =>
        await Live.Host.Get<ViewSubscriptions>().ReadAsync(
            "v", new(cursor is null ? null : ChangeCursor.Parse(cursor), ChangeFilter.Parse(matches), 100, TimeSpan.Zero), default);

    private async Task<ViewCopy> FollowAsync(string query, string? key, int events)
    {
        await Live.DefineViewAsync("v", query, key);
        var copy = new ViewCopy(Live, "v");
        await copy.CatchUpAsync();
        await Live.TickAsync();
        await SendAsync(events);
        await copy.CatchUpAsync();
        return copy;
    }

    // Each event gets a checkpoint of its own.
    private async Task SendAsync(int events)
    {
        for (; events > 0; events--, _sent++)
        {
            Live.Bed.Time.Advance(TimeSpan.FromMilliseconds(250));
            Live.Send(0, $"key{_sent % 3}", _sent);
            await Live.DeliverAfterAsync(TimeSpan.Zero);
        }
    }

    private async Task PassAsync(TimeSpan time)
    {
        Live.Bed.Time.Advance(time);
        await Live.TickAsync();
    }
}
