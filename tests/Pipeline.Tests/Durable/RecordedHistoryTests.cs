using System.Reflection;
using System.Text.Json.Nodes;
using Microsoft.Azure.Functions.Worker;
using Microsoft.DurableTask.Client;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using Pipeline.Embedded.Durable;
using Pipeline.Embedded.Hosting;
using Pipeline.Jobs;
using Pipeline.Tests.Architecture;
using Pipeline.Tests.Hosting;

namespace Pipeline.Tests.Durable;

/// <summary>
/// An app that is updated goes on with what the version before has begun. Here the histories that a released version wrote, in
/// <c>Histories</c>, are replayed with today's orchestrators, up to every event at which a host may have stopped.
/// </summary>
public sealed class RecordedHistoryTests(RecordedHistoryTests.Fixture recorded) : IClassFixture<RecordedHistoryTests.Fixture>
{
    public static TheoryData<string> Orchestrators => [.. Functions<OrchestrationTriggerAttribute>().Select(function => function.Name)];

    [Theory]
    [Trait("Tier", "Full")]
    [MemberData(nameof(Orchestrators))]
    public void Orchestrator_ReplayedFromARecordedHistory_DoesTheSameAgain(string orchestrator)
    {
        var instances = recorded.Of(orchestrator);

        Assert.True(instances.Count > 0, $"No history of '{orchestrator}' is recorded. Histories/README.md says how.");
        None(instances.Select(Replay).OfType<string>());
        None(instances.Select(ReplayOfficially).OfType<string>());
    }

    [Fact]
    public void Orchestrator_ThatWasRecorded_IsStillThere() =>
        Assert.Empty(recorded.Names.Except(Functions<OrchestrationTriggerAttribute>().Select(function => function.Name)));

    [Fact]
    public void Activity_ThatWasScheduled_IsStillThereAndReadsItsWholeInput()
    {
        var activities = Functions<ActivityTriggerAttribute>().ToDictionary(activity => activity.Name, activity => activity.Input.ParameterType);
        var scheduled = recorded.Names.SelectMany(recorded.Of).SelectMany(instance => instance.Stored.History).OfType<ActivityScheduled>().ToList();

        Assert.NotEmpty(scheduled);
        None(scheduled
            .Where(step => !activities.TryGetValue(step.Name, out var type) || !Holds(Read(step.Input, type), JsonNode.Parse(step.Input ?? "null")))
            .Select(step => $"{step.Name} {step.Input}")
            .Distinct());
    }

    [Theory]
    [InlineData("BatchJob", "ClaimSlots")]
    [InlineData("BatchJob", "LayOutPartitions")]
    [InlineData("TrainingJob", "ClaimSlots")]
    [InlineData("TrainingJob", "TrainEstimator")]
    [InlineData("SimulationJob", "ClaimSlots")]
    public void Activity_ThatOnlySomeJobsCall_IsRecorded(string orchestrator, string activity) => Assert.Contains(
        recorded.Of(orchestrator).SelectMany(instance => instance.Stored.History).OfType<ActivityScheduled>(), s => s.Name == activity);

    // xUnit cuts the elements of a collection short, and what is wrong stands at their end.
    private static void None(IEnumerable<string> faults)
    {
        var all = string.Join('\n', faults);
        Assert.True(all.Length == 0, all);
    }

    /// <returns>Where the orchestrator fails though it did not when it was recorded; null if it goes on or ends as before.</returns>
    private string? Replay((InstanceRow Row, StoredExecution Stored) instance)
    {
        var (row, stored) = instance;
        HistoryEvent[] events = [.. stored.History.Where(e => e is not ScheduledAction)];
        for (var count = 1; count <= events.Length; count++)
        {
            var next = count < events.Length ? events[count].Sequence : long.MaxValue;
            var steps = stored.History.OfType<ScheduledAction>().Where(step => step.Sequence < next);
            var execution = new OrchestrationExecution(recorded.Environment, row.Info, stored.Input, new RecordedActions([.. steps]), static () => { });
            execution.Run(events[..count], replayed: events[count - 1].Sequence);
            if (execution.Completion is { Status: OrchestrationRuntimeStatus.Failed } end && (count < events.Length || row.Status != end.Status))
                return $"{row.Info.Name} '{row.Info.Id}', event {count} of {events.Length} ({events[count - 1].GetType().Name}): {end.Output}";
        }

        return null;
    }

    // The official engine is stricter or milder in one place or another, and it is what runs on Azure.
    private string? ReplayOfficially((InstanceRow Row, StoredExecution Stored) instance)
    {
        var (row, stored) = instance;
        var functions = recorded.Environment.Functions;
        var input = Functions<OrchestrationTriggerAttribute>().Single(function => function.Name == row.Info.Name).Method.GetParameters()
            .FirstOrDefault(parameter => !parameter.IsDefined(typeof(OrchestrationTriggerAttribute)));
        return row.Status != OrchestrationRuntimeStatus.Failed
            && OfficialReplay.Fault(row.Info, stored, context => functions.RunOrchestratorAsync(row.Info.Name, context), input?.ParameterType) is { } fault
            ? $"{row.Info.Name} '{row.Info.Id}' in the official engine: {fault}"
            : null;
    }

    private static JsonNode? Read(string? json, Type type)
    {
        var converter = PayloadCodec.Converter;
        return JsonNode.Parse(converter.Serialize(converter.Deserialize(json, type)) ?? "null");
    }

    /// <summary>Whether everything that an older JSON value says stands in a newer one.</summary>
    private static bool Holds(JsonNode? newer, JsonNode? older) => (newer, older) switch
    {
        (_, null) => true,
        (JsonObject now, JsonObject then) => then.All(property => Holds(now[property.Key], property.Value)),
        (JsonArray now, JsonArray then) => now.Count == then.Count && now.Zip(then).All(pair => Holds(pair.First, pair.Second)),
        _ => JsonNode.DeepEquals(newer, older),
    };

    private static IEnumerable<(string Name, MethodInfo Method, ParameterInfo Input)> Functions<TTrigger>()
        where TTrigger : Attribute =>
        from type in PipelineModules.Types
        from method in type.GetMethods(BindingFlags.Public | BindingFlags.Static | BindingFlags.Instance | BindingFlags.DeclaredOnly)
        let function = method.GetCustomAttribute<FunctionAttribute>()
        let input = Array.Find(method.GetParameters(), parameter => parameter.IsDefined(typeof(TTrigger)))
        where function is not null && input is not null
        select (function.Name, method, input);

    public sealed class Fixture : IDisposable
    {
        private readonly string folder = Directory.CreateTempSubdirectory("histories-").FullName;
        private readonly ServiceProvider services = new ServiceCollection().BuildServiceProvider();
        private readonly ILookup<string, (InstanceRow Row, StoredExecution Stored)> instances;

        public Fixture()
        {
            instances = Directory.GetFiles(Path.Combine(Repository.Root, "tests/Pipeline.Tests/Durable/Histories"), "*.sql")
                .SelectMany(Instances)
                .ToLookup(instance => instance.Row.Info.Name);

            var catalog = FunctionCatalogTests.Load([.. Functions<OrchestrationTriggerAttribute>().Select(function => function.Method.DeclaringType!).Distinct()]);
            var invoker = new FunctionInvoker(services.GetRequiredService<IServiceScopeFactory>(), NullLoggerFactory.Instance, []);
            Environment = new ExecutionEnvironment(
                new DurableFunctions(catalog, invoker), new PayloadCodec(new TaskHubOptions { Path = folder }.MaxPayloadBytes), NullLoggerFactory.Instance);
        }

        public IEnumerable<string> Names => instances.Select(group => group.Key);

        internal ExecutionEnvironment Environment { get; }

        public void Dispose()
        {
            services.Dispose();
            Directory.Delete(folder, recursive: true);
        }

        internal IReadOnlyList<(InstanceRow Row, StoredExecution Stored)> Of(string orchestrator) => [.. instances[orchestrator]];

        private List<(InstanceRow Row, StoredExecution Stored)> Instances(string recording)
        {
            var path = Path.Combine(folder, Path.ChangeExtension(Path.GetFileName(recording), "db"));
            using (var database = StoreDatabase.Open(path, readOnly: false))
                StoreDatabase.Run(database, File.ReadAllText(recording));
            using var reader = new StoreReader(path);
            return [.. reader.ListInstances(new OrchestrationQuery(), null, int.MaxValue).Select(row => (row, reader.Load(row.Info.Key)!))];
        }
    }
}
