using System.Reflection;
using System.Text.RegularExpressions;

namespace Pipeline.Tests.Architecture;

/// <summary>A stack overflow ends the process. So every recursion checks the stack, or has a depth that no input can raise.</summary>
public sealed partial class RecursionTests
{
    // A method of each cycle without a check, or its type.
    private static readonly HashSet<string> s_bounded =
    [
        // They count their levels.
        "ArrowSchemaGuard", "AvroPayloads.Fields", "DuckDbType.Read", "FileGlob.Walk", "JsonPayloads.Fields", "ProtobufPayloads.Fields",
        "ThriftCompactReader.Skip", "VariantGuard.CheckValue", "SortedListing.ListAsync", "ValidatedResults.CollectAsync",

        // The depth of their input was limited when it was read.
        "ArrowCells", "ArrowTable", "BinaryValues.Of", "ClassicNetCdfReader.Read", "DurableFolder.Create", "IncrementalSteps.JobsOf",
        "JobVolunteers.Check", "JsonEventDecoder.ReadObject", "JsonShape", "JsonType", "LocalStateEraser.RedactStrings", "NestedSpeller",
        "ResidualLayer", "SpecFile.get_UsesModel", "TextValues.Of", "TypeChooser.Infer", "WorkflowGraph.get_Size", "WorkflowGraph.Use",

        // They halve their input, or descend a balanced tree.
        "ClockSql.Gcd", "ColumnUse.DropAsync", "DatasetSubjects.SearchAsync", "MetadataColumns.Search", "OnnxPredictor.Bisect",
        "PuncturableFunction", "ScoringSession.SayOfSomeAsync", "SliceTree.Combine", "StoreWriter.Write", "Bisection.CommitAsync",

        // They call themselves once, for a simpler case.
        "BlobObjectStore.ReadRangeAsync", "ClockSql.Pane", "DuckDbSession.Execute", "EventIntake.Take", "KafkaMetadata.Ask",
        "Literals.OfBinary", "Literals.OfText", "NetCdfFormat.AxisAttributes", "Predictor.Dispose", "PseudonymKeys.LoadAsync",
        "SqlParameters.Constant", "StreamQuery.Describe", "StreamQuery.ToWindow", "StreamRuntime.FlushAsync", "StreamTask.Apply",
        "StreamWindow", "TableFile.Is", "UserFunction.Show", "WindowCall.IsMadeOf", "WindowSql", "WorkFiles.FetchAsync",
        "Imports.EnsureSpecAsync", "RowFileSampler.DownloadAsync",

        // They call their base class, or one target of another kind.
        "ExportHandler", "InsertTarget.PlanChangeAsync", "SinkTarget",

        // They follow what the app's code has made: schemas, types, commands, exceptions, stages and sub-orchestrations.
        "AppAccounts.Explain", "BatchTaskRunner.WithLostAsync", "BlobObjectStore.IsOfService", "Candidates.AddTo",
        "ClientSchemas", "EngineErrors.Cause", "EngineFailures.Details", "FolderListing.Find", "FooterGuard.CopyStruct",
        "FunctionCatalog.Readable",
        "JsonInputContext.ToEngine", "ProtocolFailures", "PurgeRequest.Purge", "RewindPlan.Make", "RewindRequest.All",
        "RoundRunner.BringToAsync", "SchemaFacts", "SchemaFields.Add", "SchemaWriter", "TemplateWriter", "UsageFaults.Path",
        "WorkerFailureException.Read", "VectorCodec", "VectorCodec`1",

        // They schedule the next call, which starts on another stack.
        "ActivityDispatcher.Engage", "ConsumerGroup.Rebalance", "EntityDirectory.Deliver", "PartitionWorker.PostAsync",
        "StoreWriter.Enqueue", "WorkerHost.RestartAsync", "HubPump.Start",
    ];

    [Fact]
    [Trait("Tier", "Full")]
    public void Recursion_InTheProduct_ChecksTheStackOrIsBounded()
    {
        var graph = new CallGraph(ModuleTests.Libraries.SelectMany(library => Assembly.Load(library).GetTypes()));

        var cycles = graph.UnguardedCycles(method => method.Name == nameof(Nesting.EnsureStack), IsAccessor)
            .Where(cycle => !cycle.Exists(IsGenerated)).Select(cycle => cycle.Select(NameOf).Distinct().ToList())
            .Where(names => !names.Exists(name => s_bounded.Contains(name) || s_bounded.Contains(name.Split('.')[0]))).ToList();

        Assert.True(cycles.Count == 0, "Call Nesting.EnsureStack() or SqlNesting.EnsureStack() in these cycles:\n"
            + string.Join('\n', cycles.Select(names => string.Join(", ", names))));
    }

    [Fact]
    public void UnguardedCycles_ThroughLambdasAndAsyncMethods_AreFound()
    {
        var graph = new CallGraph([typeof(Cycle), .. typeof(Cycle).GetNestedTypes(BindingFlags.NonPublic)]);

        var cycles = graph.UnguardedCycles(_ => false, _ => false);

        Assert.Equal(["Cycle.PingAsync", "Cycle.Pong"], Assert.Single(cycles).Select(NameOf).Distinct().Order());
    }

    private static bool IsAccessor(MethodBase method) => method.DeclaringType!.Namespace == "Pipeline.Sql"
        && (method.DeclaringType.Name is "Tree" or "TreeBuilder" or "SqlNesting" || method.Name == "MapInputs"
            || method.Name.StartsWith("get_", StringComparison.Ordinal));

    private static bool IsGenerated(MethodBase method) =>
        method.Name == "PrintMembers" || method.DeclaringType!.Namespace == "System.Text.RegularExpressions.Generated";

    // The compiler's names for local functions, lambdas and state machines have the written ones in them.
    private static string NameOf(MethodBase method)
    {
        var name = method.Name == "MoveNext" ? method.DeclaringType!.Name : method.Name;
        var type = method.DeclaringType!;
        while (type is { Name: ['<', ..], DeclaringType: { } outer }) type = outer;
        return $"{type.Name}.{(WrittenName().Match(name) is { Success: true } written ? written.Groups["name"].Value : name)}";
    }

    [GeneratedRegex(@"g__(?<name>\w+)\||<(?<name>\w+)>[bd]")]
    private static partial Regex WrittenName();

    private static class Cycle
    {
        public static async Task PingAsync() => await Pong();

        private static Task Pong() => Task.Run(() => PingAsync());
    }
}
