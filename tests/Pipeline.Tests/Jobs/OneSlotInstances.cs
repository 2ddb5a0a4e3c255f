using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using System.Text;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Microsoft.Extensions.DependencyInjection;
using Moq;
using Pipeline.Embedded.Durable;
using Pipeline.Jobs;
using Pipeline.Storage;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Jobs;

/// <summary>
/// Instances of the app over one store, each with one activity slot, as on Flex Consumption. An activity waits in a queue and runs on a
/// random free instance. If the store throws <see cref="StorageClient.KilledException"/>, the instance is replaced and
/// the activity redelivered.
/// </summary>
internal sealed class OneSlotInstances<TActivities> : IDisposable
    where TActivities : class
{
    public const string Job = "job";

    // Ends a test that would otherwise hang.
    private static readonly TimeSpan s_limit = TimeSpan.FromMinutes(3);

    private readonly Func<Action<IServiceCollection>, IServiceProvider> _create;
    private readonly StorageClient _counted;
    private readonly List<IServiceProvider> _free;
    private readonly SemaphoreSlim _slots;
    private readonly Random _random = new(1);
    private readonly ConcurrentDictionary<string, int> _reads = new();
    private readonly ConcurrentDictionary<string, TaskCompletionSource> _written = new();
    private readonly CancellationTokenSource _shutdown = new();
    private string? _status;
    private string? _killAt;
    private int _deletes;
    private int _kills;

    /// <param name="count">How many instances there are.</param>
    /// <param name="store">Their store.</param>
    /// <param name="create">Builds an instance, with the given registrations last.</param>
    public OneSlotInstances(int count, IObjectStore store, Func<Action<IServiceCollection>, IServiceProvider> create)
    {
        Store = new StorageClient(store) { Before = BeforeAsync, After = call => Task.FromResult(Written(call.Path).TrySetResult()) };
        (_create, _counted, _slots) = (create, StorageClient.Remote(Store), new SemaphoreSlim(count));
        _free = [.. Enumerable.Range(0, count).Select(_ => Start())];
    }

    public StorageClient Store { get; }

    public PollingClock Clock { get; } = new();

    /// <summary>The inputs of the scheduled activities. A redelivery adds none.</summary>
    public ConcurrentQueue<object> Tasks { get; } = new();

    /// <summary>Every custom status.</summary>
    public ConcurrentQueue<JobState> Shown { get; } = new();

    public int Kills => _kills;

    /// <summary>A second class of activities; null for none.</summary>
    public Type? OtherActivities { get; init; }

    /// <summary>Whether each activity gets a new instance.</summary>
    public bool IsAlwaysCold { get; set; }

    /// <summary>Reads of paths that contain this wait for the blob, so that none is repeated.</summary>
    public string? AwaitsBlobs { get; set; }

    /// <summary>Runs before an activity is queued.</summary>
    public Func<object, Task> BeforeDelivery { get; set; } = _ => Task.CompletedTask;

    /// <summary>Changes the JSON of an activity's result.</summary>
    public Func<string, string> OnResult { get; set; } = json => json;

    /// <summary>Kills the instance that first writes a path with this ending. Its activity is redelivered a minute later.</summary>
    public void KillAtWrite(string ending) => _killAt = ending;

    /// <summary>Storage requests of all kinds since the last call.</summary>
    public long TakeRequests()
    {
        var (reads, writes) = _counted.Take();
        return reads + writes + Interlocked.Exchange(ref _deletes, 0);
    }

    /// <summary>How often the paths that contain a string were read.</summary>
    public int Reads(string part) => _reads.Where(read => read.Key.Contains(part, StringComparison.Ordinal)).Sum(read => read.Value);

    /// <summary>Waits until a task has read one blob three more times: it is polling, and has seen the clock.</summary>
    public Task PolledAsync()
    {
        var before = new Dictionary<string, int>(_reads);
        return UntilAsync(() => Task.FromResult(
            _reads.Any(read => IsExchanged(read.Key) && read.Value >= before.GetValueOrDefault(read.Key) + 3)));

        static bool IsExchanged(string path) => path.Split('/') is [_, _, "messages" or "rounds", ..];
    }

    /// <summary>Lets time pass while a task waits for a peer.</summary>
    public async Task OutageAsync(TimeSpan time)
    {
        await PolledAsync();
        Clock.Advance(time);
        await PolledAsync();
    }

    /// <summary>Waits for a condition, and fires periodic timers meanwhile if asked to.</summary>
    public Task UntilAsync(
        Func<Task<bool>> condition, bool ticks = false, [CallerArgumentExpression(nameof(condition))] string description = "")
    {
        return Poll.UntilAsync(condition, holds => holds, PollOptions.Every(5, ticks ? TickAsync : null), description);

        Task TickAsync()
        {
            Clock.Tick();
            return Task.CompletedTask;
        }
    }

    /// <summary>The progress of the running job, as an instance that runs none of its tasks returns it.</summary>
    public async Task<JobProgress?> ProgressAsync(string orchestrator)
    {
        var metadata = new OrchestrationMetadata(orchestrator, Job)
        {
            DataConverter = PayloadCodec.Converter,
            RuntimeStatus = OrchestrationRuntimeStatus.Running,
            SerializedInput = PayloadCodec.Converter.Serialize(new JobInput(Job, "test")),
            SerializedCustomStatus = Volatile.Read(ref _status),
        };
        var client = new Mock<DurableTaskClient>("test");
        client.Setup(c => c.GetInstanceAsync(Job, true, It.IsAny<CancellationToken>())).ReturnsAsync(metadata);
        var kind = Mock.Of<IJobKind>(k => k.Kind == "any" && k.Orchestrator == orchestrator);
        var jobs = new JobService([kind], new JobSpecs(Store, Clock), Store, new NoDataPolicy(), Clock);
        return (await jobs.GetAsync(client.Object, Job, CancellationToken.None)).Progress;
    }

    /// <summary>Runs a job to its end.</summary>
    public async Task<JobOutput> RunAsync<TInput>(string spec, Func<TaskOrchestrationContext, TInput, Task<JobOutput?>> orchestrator)
    {
        await Store.Inner.WriteAsync(
            JobFiles.Container, JobFiles.Spec(Job), new MemoryStream(Encoding.UTF8.GetBytes(spec)),
            WriteCondition.None, CancellationToken.None);
        var turns = new ConcurrentExclusiveSchedulerPair().ExclusiveScheduler;
        object? next = new JobInput(Job, "test");
        var context = new Mock<TaskOrchestrationContext> { CallBase = true };
        context.Setup(c => c.NewGuid()).Returns(Guid.Parse("01234567-89ab-cdef-0123-456789abcdef"));
        context.Setup(c => c.ContinueAsNew(It.IsAny<object>(), It.IsAny<bool>())).Callback((object input, bool _) => next = input);
        context.Setup(c => c.WaitForExternalEvent<int>(It.IsAny<string>(), It.IsAny<CancellationToken>()))
            .Returns(new TaskCompletionSource<int>().Task);
        context.Setup(c => c.SetCustomStatus(It.IsAny<object>())).Callback((object state) =>
        {
            Shown.Enqueue((JobState)state);
            Volatile.Write(ref _status, PayloadCodec.Converter.Serialize(state));
        });
        context.Setup(c => c.CallActivityAsync<It.IsAnyType>(It.IsAny<TaskName>(), It.IsAny<object>(), It.IsAny<TaskOptions>()))
            .Returns(new InvocationFunc(call => GetType().GetMethod(nameof(CallAsync))!
                .MakeGenericMethod(call.Method.GetGenericArguments()).Invoke(this, [call.Arguments[0], call.Arguments[1]])!));
        while (true)
        {
            var input = PayloadCodec.Converter.Deserialize<TInput>(PayloadCodec.Converter.Serialize(next))!;
            var run = Task.Factory.StartNew(() => orchestrator(context.Object, input), default, TaskCreationOptions.None, turns).Unwrap();
            if (await run.WaitAsync(s_limit) is { } output)
                return output;
        }
    }

    public async Task<T> CallAsync<T>(TaskName name, object input)
    {
        Tasks.Enqueue(input);
        await BeforeDelivery(input);
        while (true)
        {
            await _slots.WaitAsync(_shutdown.Token);
            var instance = TakeFree();
            try
            {
                return PayloadCodec.Converter.Deserialize<T>(OnResult(await Task.Run(() => InvokeAsync(instance, name, input))))!;
            }
            catch (StorageClient.KilledException)
            {
                Interlocked.Increment(ref _kills);
                instance = Start();
                await OutageAsync(TimeSpan.FromMinutes(1));
            }
            finally
            {
                lock (_free)
                    _free.Add(IsAlwaysCold ? Start() : instance);
                _slots.Release();
            }
        }
    }

    public void Dispose()
    {
        _shutdown.Cancel();
        _shutdown.Dispose();
        _slots.Dispose();
    }

    private async Task<string> InvokeAsync(IServiceProvider instance, string name, object input)
    {
        var method = OtherActivities?.GetMethod(name) ?? typeof(TActivities).GetMethod(name)!;
        var received = PayloadCodec.Converter.Deserialize(PayloadCodec.Converter.Serialize(input), input.GetType());
        var task = (Task)method.Invoke(ActivatorUtilities.CreateInstance(instance, method.DeclaringType!), [received, _shutdown.Token])!;
        await task;
        return PayloadCodec.Converter.Serialize(method.ReturnType.GetProperty("Result")?.GetValue(task)) ?? "null";
    }

    private IServiceProvider TakeFree()
    {
        lock (_free)
        {
            var instance = _free[_random.Next(_free.Count)];
            _free.Remove(instance);
            return instance;
        }
    }

    private IServiceProvider Start() => _create(services =>
        services.AddSingleton<IObjectStore>(_counted).AddSingleton<TimeProvider>(Clock).AddSingleton(Topology.Distributed));

    private TaskCompletionSource Written(string path) =>
        _written.GetOrAdd(path, _ => new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));

    private async Task BeforeAsync(StorageRequest call)
    {
        switch (call.Method)
        {
            case "GET":
                _reads.AddOrUpdate(call.Path, 1, (_, count) => count + 1);
                if (AwaitsBlobs is { } part && call.Path.Contains(part, StringComparison.Ordinal))
                    await Written(call.Path).Task;
                break;
            case "DELETE":
                Interlocked.Increment(ref _deletes);
                break;
            case "PUT" when _killAt is { } ending && call.Path.EndsWith(ending, StringComparison.Ordinal):
                _killAt = null;
                throw new StorageClient.KilledException();
        }
    }
}
