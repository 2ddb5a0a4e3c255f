using System.Text;
using System.Text.Json;
using System.Threading.Channels;
using Azure.Storage.Blobs;
using Microsoft.Azure.Functions.Worker;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;
using Pipeline.Embedded.Triggers;
using Pipeline.Storage;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Hosting;

/// <summary>What sets a blob function off, how often, and what it is given.</summary>
public sealed class BlobTriggerTests : IDisposable
{
    private readonly string _root = Directory.CreateTempSubdirectory("pipeline-blob-").FullName;
    private readonly Channel<string> _runs = Channel.CreateUnbounded<string>();

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Fact]
    public async Task Blob_Written_RunsTheFunctionWithNameContentAndBindingData()
    {
        await using var host = await StartAsync(typeof(Inbox));

        await WriteAsync(host, "inbox/deep/a.json", "one");

        Assert.Equal("deep/a one things/inbox/deep/a.json", await _runs.Reader.ReadAsync());
    }

    [Fact]
    public async Task Blob_BoundAsAClient_HasItsNameAndMakesNoRequest()
    {
        await using var host = await StartAsync(typeof(Clients));

        await WriteAsync(host, "day=1/a b%20#.json", "one");

        Assert.Equal("things day=1/a b%20#.json NotSupportedException", await _runs.Reader.ReadAsync());
    }

    [Fact]
    public async Task Blob_PutThereAsAFile_RunsTheFunction()
    {
        await using var host = await StartAsync(typeof(Inbox));

        await File.WriteAllTextAsync(Path.Combine(Directory.CreateDirectory(Path.Combine(_root, "store", "things", "inbox")).FullName, "a.json"), "x");

        Assert.Equal("a x things/inbox/a.json", await _runs.Reader.ReadAsync());
    }

    [Fact]
    public async Task Blob_AmongThousands_IsLookedForAfterADebounceAndNotAtEveryChange()
    {
        var inbox = Directory.CreateDirectory(Path.Combine(_root, "store", "things", "inbox")).FullName;
        for (var i = 0; i < 2_000; i++) await File.WriteAllBytesAsync(Path.Combine(inbox, $"{i}.bin"), []);
        var time = new TimerWatch(TimeSpan.FromMilliseconds(400));
        await using var host = await StartAsync(typeof(Inbox), time: time);
        await time.Started.Task.WaitAsync(TimeSpan.FromSeconds(30));

        await WriteAsync(host, "inbox/a.json", "one");
        Assert.False(_runs.Reader.TryPeek(out _));
        time.Advance(TimeSpan.FromMilliseconds(400));

        Assert.StartsWith("a one", await _runs.Reader.ReadAsync());
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Blob_InAnIdleAccountOfTenThousand_IsListedSeldomAndStillFound()
    {
        var (store, time, listings) = (new StorageClient(new MemoryStore()), new PauseWatch(), 0);
        for (var i = 0; i < 10_000; i++) await store.WriteAsync("things", $"inbox/{i}.bin", Stream.Null, WriteCondition.None, default);
        store.BeforeLookup = call => Interlocked.Add(ref listings, call.Path == "inbox/" ? 1 : 0);
        await using var host = await StartAsync(typeof(Inbox), services => services.AddSingleton<IObjectStore>(store), time);

        var end = time.GetUtcNow().AddMinutes(10);
        var pause = await time.Pauses.Reader.ReadAsync();
        for (; time.GetUtcNow() + pause < end; pause = await time.Pauses.Reader.ReadAsync()) time.Advance(pause);

        // After 4, 8, 16 and 32 seconds, and then every 40. Every 2 seconds would make 300.
        Assert.InRange(listings, 1, 18);
        await WriteAsync(host, "inbox/a.json", "one");
        time.Advance(pause);
        Assert.StartsWith("a one", await _runs.Reader.ReadAsync());
    }

    [Fact]
    public void Pause_InAnAccount_DoublesWhileNothingArrives_AndIsShortAgainAfterAnArrival()
    {
        var pace = new ListingPace(isRemote: true);
        bool[] arrivals = [false, false, false, false, false, false, true, false];

        var pauses = arrivals.Select(arrived => pace.Next(new Listing(10_000, arrived, IsSettled: true), TimeSpan.Zero).TotalSeconds);

        Assert.Equal([4, 8, 16, 32, 40, 40, 2, 4], pauses.ToList());
    }

    [Fact]
    public void Pause_ForAFileThatIsTooYoung_DoesNotGrowOnABusyMachine()
    {
        var (pace, slow) = (new ListingPace(isRemote: false), TimeSpan.FromMilliseconds(260));
        pace.Next(new Listing(40, HasArrivals: false, IsSettled: true), slow);

        Assert.Equal(TimeSpan.FromSeconds(13), pace.Next(new Listing(40, HasArrivals: false, IsSettled: true), slow));
        Assert.Equal(ListingPace.SettleTime, pace.Next(new Listing(41, HasArrivals: false, IsSettled: false), slow));
        Assert.Equal(TimeSpan.FromSeconds(2), pace.Next(new Listing(10_000, HasArrivals: false, IsSettled: false), slow));
    }

    [Fact]
    public async Task Blob_EachVersion_RunsOnceAlsoOverRestarts()
    {
        await using (var first = await StartAsync(typeof(Inbox)))
        {
            await WriteAsync(first, "inbox/a.json", "1");
            Assert.StartsWith("a 1", await _runs.Reader.ReadAsync());
            await WriteAsync(first, "inbox/a.json", "2");
            Assert.StartsWith("a 2", await _runs.Reader.ReadAsync());
        }

        var store = new DirectoryObjectStore(Path.Combine(_root, "store"));
        await store.WriteAsync("things", "inbox/down.json", Text("3"), WriteCondition.None, default);
        await using var second = await StartAsync(typeof(Inbox));
        Assert.StartsWith("down 3", await _runs.Reader.ReadAsync());
        await WriteAsync(second, "inbox/end.json", "4");
        Assert.StartsWith("end 4", await _runs.Reader.ReadAsync());
        Assert.False(_runs.Reader.TryPeek(out _));
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Blob_DeletedAndWrittenAgain_RunsAgain()
    {
        await using var host = await StartAsync(typeof(Inbox));
        var store = host.Host.Services.GetRequiredService<IObjectStore>();
        await WriteAsync(host, "inbox/a.json", "1");
        await _runs.Reader.ReadAsync();

        await store.DeleteAsync("things", "inbox/a.json", default);
        await WriteAsync(host, "inbox/a.json", "1");

        Assert.StartsWith("a 1", await _runs.Reader.ReadAsync());
    }

    [Fact]
    public async Task Blob_OfAnotherPath_DoesNotRunTheFunction()
    {
        await using var host = await StartAsync(typeof(Inbox));

        await WriteAsync(host, "inbox/a.txt", "no");
        await WriteAsync(host, "other/a.json", "no");
        await WriteAsync(host, "inbox/b.json", "yes");

        Assert.StartsWith("b yes", await _runs.Reader.ReadAsync());
        Assert.False(_runs.Reader.TryPeek(out _));
    }

    [Theory]
    [InlineData("bytes/x", "3 bytes")]
    [InlineData("memory/x", "3 of memory")]
    [InlineData("binary/x", "3 of binary")]
    [InlineData("text/x", "text 'abc'")]
    public async Task Content_OfEachType_IsTheWholeBlob(string path, string expected)
    {
        await using var host = await StartAsync(typeof(Contents));

        await WriteAsync(host, path, "abc");

        Assert.Equal(expected, await _runs.Reader.ReadAsync());
    }

    [Fact]
    public async Task Content_OfAnotherType_IsReadFromItsJson()
    {
        await using var host = await StartAsync(typeof(Contents));

        await WriteAsync(host, "json/x", """{"name":"n"}""");

        Assert.Equal("json n", await _runs.Reader.ReadAsync());
    }

    [Fact]
    public async Task Function_FailsForOneBlob_OthersRunAndThatOneIsGivenUpAfterFiveAttempts()
    {
        var time = new FakeTimeProvider();
        await using var host = await StartAsync(typeof(Picky), time: time);
        var store = host.Host.Services.GetRequiredService<IObjectStore>();

        await WriteAsync(host, "picky/bad", "bad");
        await WriteAsync(host, "picky/good", "good");
        var runs = new List<string>();
        while (runs.Count < 6)
        {
            // The wait for another attempt begins after a failure, so that the clock is moved on until the next one comes. The other blob needs no clock.
            if (_runs.Reader.TryRead(out var run)) runs.Add(run);
            else if (runs.Contains("good")) time.Advance(TimeSpan.FromMilliseconds(100));
            await Task.Delay(1);
        }

        await host.Logs.WaitForAsync("failed 5 times for things/picky/bad");
        var record = await store.ListAsync(BlobListener.PoisonContainer, "Picky/", default).SingleAsync();

        Assert.Equal(["bad", "bad", "bad", "bad", "bad", "good"], runs.Order());
        Assert.NotEqual("good", runs[^1]);
        using var poison = JsonDocument.Parse(await store.OpenReadAsync(record.Container, record.Path, default));
        Assert.Equal("picky/bad", poison.RootElement.GetProperty("BlobName").GetString());
        Assert.Equal(5, poison.RootElement.GetProperty("Attempts").GetInt32());
        Assert.Contains("not to my liking", poison.RootElement.GetProperty("Error").GetString());
    }

    [Fact]
    public async Task Stop_WhileTheFunctionRuns_WaitsForIt()
    {
        var gate = new Gate();
        var host = await StartAsync(typeof(Slow), services => services.AddSingleton(gate));
        await WriteAsync(host, "slow/a", "a");
        await gate.Entered.Task;

        var stopping = host.Host.StopAsync();
        Assert.False(stopping.IsCompleted);
        gate.Leave.SetResult();
        await stopping;

        Assert.Equal("ended", await _runs.Reader.ReadAsync());
        await host.DisposeAsync();
    }

    private Task<TestHost> StartAsync(Type type, Action<IServiceCollection>? services = null, TimeProvider? time = null) => TestHost.StartAsync(
        [type],
        (worker, configuration) =>
        {
            worker.Services.AddPipelineStorage(configuration).AddSingleton(_runs);
            services?.Invoke(worker.Services);
        },
        root: _root,
        options: options => options with { TimeProvider = time ?? TimeProvider.System });

    private static Task<ObjectInfo> WriteAsync(TestHost host, string path, string content) =>
        host.Host.Services.GetRequiredService<IObjectStore>().WriteAsync("things", path, Text(content), WriteCondition.None, default);

    private static MemoryStream Text(string content) => new(Encoding.UTF8.GetBytes(content));

    private sealed class TimerWatch(TimeSpan expected) : FakeTimeProvider
    {
        public TaskCompletionSource Started { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            var timer = base.CreateTimer(callback, state, dueTime, period);
            if (dueTime == expected) Started.TrySetResult();
            return timer;
        }
    }

    private sealed class PauseWatch : FakeTimeProvider
    {
        public Channel<TimeSpan> Pauses { get; } = Channel.CreateUnbounded<TimeSpan>();

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            var timer = base.CreateTimer(callback, state, dueTime, period);
            // The host has other timers too.
            if (Environment.StackTrace.Contains(nameof(BlobListener), StringComparison.Ordinal)) Pauses.Writer.TryWrite(dueTime);
            return timer;
        }
    }

    public sealed record Named(string Name);

    public sealed class Gate
    {
        public TaskCompletionSource Entered { get; } = new();

        public TaskCompletionSource Leave { get; } = new();
    }

    public sealed class Inbox(Channel<string> runs)
    {
        [Function("Inbox")]
        public async Task Run([BlobTrigger("things/inbox/{name}.json")] Stream content, string name, FunctionContext context)
        {
            using var reader = new StreamReader(content);
            await runs.Writer.WriteAsync($"{name} {await reader.ReadToEndAsync()} {context.BindingContext.BindingData["BlobTrigger"]}");
        }
    }

    public sealed class Clients(Channel<string> runs)
    {
        [Function("Client")]
        public async Task Run([BlobTrigger("things/{name}")] BlobClient blob)
        {
            var error = await Record.ExceptionAsync(() => blob.DownloadContentAsync());
            await runs.Writer.WriteAsync($"{blob.BlobContainerName} {blob.Name} {error?.GetType().Name}");
        }
    }

    public sealed class Contents(Channel<string> runs)
    {
        [Function("Bytes")]
        public async Task Bytes([BlobTrigger("things/bytes/{name}")] byte[] content) =>
            await runs.Writer.WriteAsync($"{content.Length} bytes");

        [Function("Memory")]
        public async Task Memory([BlobTrigger("things/memory/{name}")] ReadOnlyMemory<byte> content) =>
            await runs.Writer.WriteAsync($"{content.Length} of memory");

        [Function("Binary")]
        public async Task Binary([BlobTrigger("things/binary/{name}")] BinaryData content) =>
            await runs.Writer.WriteAsync($"{content.ToMemory().Length} of binary");

        [Function("Text")]
        public async Task OfText([BlobTrigger("things/text/{name}")] string content) => await runs.Writer.WriteAsync($"text '{content}'");

        [Function("Json")]
        public async Task Json([BlobTrigger("things/json/{name}")] Named content) => await runs.Writer.WriteAsync($"json {content.Name}");
    }

    public sealed class Picky(Channel<string> runs)
    {
        [Function("Picky")]
        public async Task Run([BlobTrigger("things/picky/{name}")] string content)
        {
            await runs.Writer.WriteAsync(content);
            if (content == "bad") throw new InvalidDataException("not to my liking");
        }
    }

    public sealed class Slow(Channel<string> runs, Gate gate)
    {
        [Function("Slow")]
        public async Task Run([BlobTrigger("things/slow/{name}")] string content)
        {
            gate.Entered.SetResult();
            await gate.Leave.Task;
            await runs.Writer.WriteAsync("ended");
        }
    }
}
