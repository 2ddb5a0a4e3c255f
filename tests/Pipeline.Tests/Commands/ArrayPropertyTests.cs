using System.Formats.Tar;
using System.Text.Json;
using Microsoft.DurableTask;
using Microsoft.Extensions.DependencyInjection;
using Moq;
using Pipeline.Commands;
using Pipeline.Embedded.Durable;
using Pipeline.Jobs;
using Pipeline.Storage;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Commands;

/// <summary>
/// Each task's outputs count once, and all come from one attempt: while programs fail, activities run twice at once on two instances,
/// writes fail before and after they are made, and failed jobs are restarted.
/// </summary>
[Trait("Tier", "Full")]
public sealed class ArrayPropertyTests : IDisposable
{
    // Each attempt writes another number. It fails if it can remove a marker.
    private const string Script = "rmdir \"$0/fail-$1-1\" 2>/dev/null && exit 1; rmdir \"$0/fail-$1-2\" 2>/dev/null && exit 1; "
        + "printf 'task,attempt\\n%s,%s\\n' $1 $$ > $1.csv";

    private readonly TemporaryFolder _folder = new();
    private readonly Lock _gate = new();
    private Random _random = null!;
    private ServiceProvider[] _instances = [];

    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, TestTier.Count(gate: 2, inLongRun: 6))];

    public void Dispose() => _folder.Dispose();

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task Outputs_AfterRandomFailuresAndRepeats_AreThoseOfOneAttemptOfEachTask(int seed)
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "The programs are Linux's shell and tools.");
        _random = new Random(seed);
        var store = new DirectoryObjectStore(_folder["store"]);
        var faulty = new StorageClient(store) { Before = FailSometimes, After = FailSometimes };
        await using ServiceProvider one = ProgramPolicyTests.Services(_folder, faulty),
            other = ProgramPolicyTests.Services(_folder, faulty);
        _instances = [one, other];
        var tasks = 4 + Next(9);
        for (var i = 0; i < 4; i++)
            Directory.CreateDirectory(_folder[$"fail-{Next(tasks)}-{1 + Next(2)}"]);

        JobOutput? output = null;
        for (var job = 0; output is null; job++)
        {
            Assert.InRange(job, 0, 4);
            var spec = JsonSerializer.SerializeToUtf8Bytes(new
            {
                kind = "command",
                name = "random",
                command = new[] { "sh", "-c", Script, _folder.Path, "{task}" },
                each = new { count = tasks },
                artifacts = (string[])["*.csv"],
                output = new { files = "*.csv", dataset = "rows", mode = seed % 2 == 0 ? "append" : "fail" },
                retries = Next(2),
                parallel = 1 + Next(3),
                from = job == 0 ? null : $"job{job - 1}",
            });
            await store.WriteAsync(JobFiles.Container, JobFiles.Spec($"job{job}"), new MemoryStream(spec), WriteCondition.None, default);
            output = await RunAsync($"job{job}");
        }

        using var duck = new DuckDb();
        await using var reader = ProgramPolicyTests.Services(_folder);
        var dataset = await reader.GetRequiredService<DatasetCatalog>().FindAsync("rows", default);
        var files = string.Join(", ", dataset.Files.Select(file => $"'{store.LocalPath(DatasetFolders.Container, file.Object.Path)}'"));
        var rows = ((string)duck.Value($"select string_agg(task || ',' || attempt, ' ' order by task) from read_parquet([{files}])")!)
            .Split(' ');
        var archives = (string)duck.Value(
            $"select string_agg(archive, ' ' order by task) from '{store.LocalPath(JobFiles.Results, output.Files[0])}'")!;
        Assert.Equal(Enumerable.Range(0, tasks).Select(task => $"{task}"), rows.Select(row => row.Split(',')[0]));
        Assert.Equal(rows, archives.Split(' ').Select((archive, task) => ArtifactOf(output, archive, task)));
    }

    private string ArtifactOf(JobOutput output, string archive, int task)
    {
        var folder = _folder[$"extracted-{task}"];
        Directory.CreateDirectory(folder);
        TarFile.ExtractToDirectory(_folder["store", output.Artifacts![0], archive.Split('/')[0]], folder, overwriteFiles: false);
        return File.ReadAllLines(Path.Combine(folder, archive.Split('/')[1], $"{task}.csv"))[1];
    }

    private int Next(int limit)
    {
        lock (_gate)
            return _random.Next(limit);
    }

    private Task FailSometimes(StorageRequest call) =>
        call.IsChange && Next(40) == 0 ? throw new StorageClient.KilledException() : Task.CompletedTask;

    // Null if the job has failed because of its tasks.
    private async Task<JobOutput?> RunAsync(string id)
    {
        var context = new Mock<TaskOrchestrationContext> { CallBase = true };
        context.Setup(c => c.NewGuid()).Returns(Guid.NewGuid);
        context.Setup(c => c.CallActivityAsync<It.IsAnyType>(It.IsAny<TaskName>(), It.IsAny<object>(), It.IsAny<TaskOptions>()))
            .Returns(new InvocationFunc(call => GetType().GetMethod(nameof(CallAsync), System.Reflection.BindingFlags.NonPublic
                | System.Reflection.BindingFlags.Instance)!
                .MakeGenericMethod(call.Method.GetGenericArguments()).Invoke(this, [call.Arguments[0], call.Arguments[1]])!));
        try
        {
            return await Task.Factory.StartNew(
                () => CommandOrchestrator.RunAsync(context.Object, new CommandInput(id, id, null, null, null)),
                default, TaskCreationOptions.None, new ConcurrentExclusiveSchedulerPair().ExclusiveScheduler).Unwrap();
        }
        catch (JobFailedException e) when (e.Message.Contains("exited with code 1", StringComparison.Ordinal))
        {
            return null;
        }
    }

    private async Task<T> CallAsync<T>(TaskName name, object input)
    {
        var json = PayloadCodec.Converter.Serialize(input);
        var answers = await Task.WhenAll(_instances.Where((_, i) => i == 0 || Next(2) == 0).Select(instance => Task.Run(async () =>
        {
            while (true)
            {
                try
                {
                    var activities = ActivatorUtilities.CreateInstance<CommandActivities>(instance);
                    var received = PayloadCodec.Converter.Deserialize(json, input.GetType());
                    return await (Task<T>)typeof(CommandActivities)
                        .GetMethod(name)!.Invoke(activities, [received, CancellationToken.None])!;
                }
                catch (StorageClient.KilledException)
                {
                    // The activity is delivered again.
                }
            }
        })));
        return PayloadCodec.Converter.Deserialize<T>(PayloadCodec.Converter.Serialize(answers[Next(answers.Length)]))!;
    }
}
