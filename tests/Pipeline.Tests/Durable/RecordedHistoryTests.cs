using System.Reflection;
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

/// <summary>What becomes of an earlier release's orchestrations, at each event at which its host may have stopped.</summary>
public sealed class RecordedHistoryTests(RecordedHistoryTests.Fixture recorded) : IClassFixture<RecordedHistoryTests.Fixture>
{
    private const string Upgraded = "Pipeline was upgraded while the job ran.";

    public static TheoryData<string> Jobs =>
    [
        .. Functions<OrchestrationTriggerAttribute>()
            .Where(function => InputOf(function.Name)!.IsAssignableTo(typeof(OrchestrationInput)))
            .Select(function => function.Name).Except([RejectedJobOrchestrator.Name]),
    ];

    [Theory]
    [Trait("Tier", "Full")]
    [MemberData(nameof(Jobs))]
    public void Job_OfAnEarlierRelease_FailsWithTheAdvice(string orchestrator)
    {
        Assert.NotEmpty(recorded.Of(orchestrator));
        Assert.All(recorded.Of(orchestrator), instance =>
        {
            Assert.All(Replay(instance), execution =>
            {
                Assert.Equal(OrchestrationRuntimeStatus.Failed, execution.Completion?.Status);
                AssertHasAdvice(execution.CustomStatus);
            });
            var (fault, status) = ReplayOfficially(instance);
            Assert.NotNull(fault);
            AssertHasAdvice(status);

            void AssertHasAdvice(string? status)
            {
                var error = PayloadCodec.Converter.Deserialize<JobState>(status)!.Error!;
                Assert.Equal(Upgraded, error.Message);
                Assert.EndsWith($"pipeline restart {instance.Row.Info.Id}", error.Advice, StringComparison.Ordinal);
            }
        });
    }

    [Theory]
    [Trait("Tier", "Full")]
    [InlineData("DatasetCompaction")]
    [InlineData("DatasetOperation")]
    [InlineData("JobCleanup")]
    [InlineData("UploadWatch")]
    public void Maintenance_OfAnEarlierRelease_Continues(string orchestrator)
    {
        var instances = recorded.Of(orchestrator).Where(instance => instance.Row.Status != OrchestrationRuntimeStatus.Failed).ToList();

        Assert.NotEmpty(instances);
        Assert.DoesNotContain(instances.SelectMany(Replay), one => one.Completion?.Status == OrchestrationRuntimeStatus.Failed);
        Assert.All(instances, instance => Assert.Null(ReplayOfficially(instance).Fault));
    }

    private static Type? InputOf(string orchestrator) =>
        Functions<OrchestrationTriggerAttribute>().Single(function => function.Name == orchestrator).Method.GetParameters()
            .FirstOrDefault(parameter => !parameter.IsDefined(typeof(OrchestrationTriggerAttribute)))?.ParameterType;

    // One execution for each beginning of the history.
    private IEnumerable<OrchestrationExecution> Replay((InstanceRow Row, StoredExecution Stored) instance)
    {
        var (row, stored) = instance;
        HistoryEvent[] events = [.. stored.History.Where(e => e is not ScheduledAction)];
        for (var count = 1; count <= events.Length; count++)
        {
            var next = count < events.Length ? events[count].Sequence : long.MaxValue;
            var steps = new RecordedActions([.. stored.History.OfType<ScheduledAction>().Where(step => step.Sequence < next)]);
            var execution = new OrchestrationExecution(recorded.Environment, row.Info, stored.Input, steps, static () => { });
            execution.Run(events[..count], replayed: events[count - 1].Sequence);
            yield return execution;
        }
    }

    // The official engine is what runs on Azure.
    private (string? Fault, string? Status) ReplayOfficially((InstanceRow Row, StoredExecution Stored) instance)
    {
        var (info, functions) = (instance.Row.Info, recorded.Environment.Functions);
        return OfficialReplay.Run(info, instance.Stored, context => functions.RunOrchestratorAsync(info.Name, context), InputOf(info.Name));
    }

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
