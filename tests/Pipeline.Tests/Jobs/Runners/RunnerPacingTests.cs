using System.Net;
using System.Threading.Channels;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;
using Pipeline.Jobs;
using Pipeline.Storage;
using Pipeline.Tests.Architecture;

namespace Pipeline.Tests.Runners;

/// <summary>How long an idle runner lets a task wait, and what it costs. The runner's clock moves only by its pauses.</summary>
[Trait("Tier", "Full")]
public sealed class RunnerPacingTests
{
    private const string Guide = "functions/docs/operate/azure-runners.md";
    private const int Runners = 10;
    private const double HoursPerMonth = 730;

    // The prices of the guide to costs, in dollars. A request to the app is billed as a second of 2 GB.
    private const double Request = (2 * 0.000026) + 0.0000004;
    private const double Write = 0.05 / 10_000;
    private const double Read = 0.004 / 10_000;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task TenIdleRunners_OnAzure_CostUnderTenDollarsAMonth(bool reachesStorage)
    {
        await using var app = await StartAsync(isBilled: true);
        var clock = new PausingClock();
        var doorbell = new DoorbellServer(app, reachesStorage);
        await using var runner = Start(app, clock, doorbell);
        await clock.RunAsync(TimeSpan.FromHours(1));
        app.Cluster.Storage.TakeRequests();
        var (polls, rings) = (doorbell.Polls, doorbell.Reads);

        await clock.RunAsync(TimeSpan.FromHours(1));

        var requests = app.Cluster.Storage.TakeRequests();
        var writes = requests.Count(request => request.Method is "PUT" or "LIST");
        var reads = requests.Count - writes + (doorbell.Reads - rings);
        polls = doorbell.Polls - polls;
        var month = Runners * HoursPerMonth * ((polls * Request) + (writes * Write) + (reads * Read));
        var row = FormattableString.Invariant($"| {polls} | {writes} | {reads} | **{month:F2}** |");
        Assert.True(month < 10, row);
        Assert.True(Repository.Read(Guide).Contains(row, StringComparison.Ordinal), $"The guide lacks the row {row}");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Runner_ThatHasBackedOff_StartsATaskWithinFiveSeconds(bool isBilled)
    {
        await using var app = await StartAsync(isBilled);
        var clock = new PausingClock();
        await using var runner = Start(app, clock, new DoorbellServer(app, isReachable: true));
        // It has just begun its longest pause.
        await clock.RunAsync(TimeSpan.FromMinutes(5));
        await app.WaitAsync(await app.SubmitAsync("exec sleep 1000"), job => job.Progress?.Note is not null);

        var pause = await clock.PassPauseAsync();

        await runner.WaitForLineAsync("started");
        Assert.InRange(pause.TotalSeconds, 1, 4);
    }

    private static Task<RunnerFixture> StartAsync(bool isBilled) => RunnerFixture.StartAsync(configure: services => services.AddSingleton(
        app => new RunnerPacing(app.GetRequiredService<OfferQueues>(), isBilled, new Signer(), app.GetRequiredService<TimeProvider>())));

    private static TestRunner Start(RunnerFixture app, PausingClock clock, DoorbellServer doorbell) =>
        new(app.Url, new RunnerOptions(app.Token, "idle", RunnerState.Linux), [], clock, doorbell.RespondAsync);

    private sealed class Signer : ISignedReads
    {
        public Task<Uri?> SignReadAsync(string container, string path, DateTimeOffset expiresAt, CancellationToken ct) =>
            Task.FromResult<Uri?>(new Uri($"http://127.0.0.1/signed/{path}"));
    }

    // Stands in for the storage account, and counts the requests that pass it on their way to the app.
    private sealed class DoorbellServer(RunnerFixture app, bool isReachable)
    {
        public int Polls { get; private set; }

        public int Reads { get; private set; }

        public async Task<HttpResponseMessage?> RespondAsync(HttpRequestMessage request)
        {
            if (request.RequestUri!.AbsolutePath.Split("/signed/") is not ["", var path])
            {
                Polls++;
                return null;
            }
            Reads++;
            var content = await app.Cluster.Storage.Objects.TryReadAllAsync(RunnerFiles.Container, path, default);
            var status = content is null ? HttpStatusCode.NotFound : HttpStatusCode.OK;
            return new(isReachable ? status : HttpStatusCode.Forbidden) { Content = new ByteArrayContent(content ?? []) };
        }
    }

    // Time passes only while the runner waits in Task.Delay. The timers of its requests' limits belong to token sources.
    private sealed class PausingClock : FakeTimeProvider
    {
        private readonly Channel<TimeSpan> _pauses = Channel.CreateUnbounded<TimeSpan>();

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            var timer = base.CreateTimer(callback, state, dueTime, period);
            if (state is Task)
                _pauses.Writer.TryWrite(dueTime);
            return timer;
        }

        public async Task<TimeSpan> PassPauseAsync()
        {
            var pause = await _pauses.Reader.ReadAsync();
            Advance(pause);
            return pause;
        }

        /// <summary>Passes pauses for some time, and returns when the runner has begun the next one.</summary>
        public async Task RunAsync(TimeSpan time)
        {
            for (var passed = TimeSpan.Zero; passed < time;)
                passed += await PassPauseAsync();
            await _pauses.Reader.WaitToReadAsync();
        }
    }
}
