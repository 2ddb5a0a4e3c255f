using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Pipeline.Batch;
using Pipeline.Sql;
using Pipeline.Storage;
using Pipeline.Tests.Batch.Statements;
using Pipeline.Tests.Sql;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Batch.Scale;

/// <summary>
/// An instance that is scaled down about 2,000 times, with DuckDB beside it. It must fetch all that it reads, and its disk has a quota,
/// which is enforced at each request to the store. One in fifty writes kills its task.
/// </summary>
internal sealed class SmallInstance : IDisposable
{
    public const int DiskBytes = 384 << 10;
    private const int TaskBytes = DiskBytes / 6;
    private const int WritesPerKill = 50;

    private readonly TemporaryFolder _temp = new();
    private readonly ProcessFolder _disk;
    private readonly BatchBed _bed;
    private readonly Random _random = new(TestTier.Seed(1));
    private bool _mayKill;

    public SmallInstance(Action<IServiceCollection>? configure = null)
    {
        _disk = new ProcessFolder(_temp.Path);
        _bed = new BatchBed(
            over: inner => new StorageClient(StorageClient.Remote(inner)) { Before = BeforeAsync },
            settings: new() { ["PipelineTaskDisk"] = $"{DiskBytes >> 10}KB" }, configure: configure);
        _bed.Get<BatchPlanner>().MaxDirectPartitions = 16;
    }

    public DuckDbSession Duck { get; } = DuckDbSession.Open();

    public BatchBed Bed => _bed;

    /// <summary>The stages of the last job that have run tasks, with the number of those.</summary>
    public Dictionary<string, int> Tasks { get; } = [];

    public int Kills { get; private set; }

    public void Dispose()
    {
        Duck.Dispose();
        _bed.Dispose();
        _disk.Dispose();
        _temp.Dispose();
    }

    /// <summary>Makes a table of the rows <c>i</c> of a range, in files of about a task's size, and returns its size.</summary>
    public long Add(string table, long rows, string columns)
    {
        var folder = Directory.CreateDirectory(_bed.Folder["datasets", table]).FullName;
        Duck.Execute($"CREATE TABLE {table} AS SELECT {columns} FROM range({rows}) r(i)");
        var sample = Path.Combine(_temp.Path, "sample");
        Duck.Execute($"COPY (FROM {table} LIMIT 1000) TO '{sample}' (FORMAT parquet)");
        var rowsPerFile = 900L * TaskBytes / new FileInfo(sample).Length;
        File.Delete(sample);
        for (var first = 0L; first < rows; first += rowsPerFile)
            Duck.Execute($"COPY (FROM {table} WHERE rowid >= {first} AND rowid < {first + rowsPerFile}) TO '{folder}/{first:D9}.parquet'");
        return Directory.EnumerateFiles(folder).Sum(file => new FileInfo(file).Length);
    }

    /// <summary>Runs a job as its orchestration does, and returns its outcome, which has its first error.</summary>
    public async Task<BatchOutcome> RunAsync(string sql, object? apply = null)
    {
        TaskFolder.UseDisk(_disk, DiskBytes);
        Tasks.Clear();
        var options = new { taskSize = TaskBytes };
        var run = await _bed.SubmitAsync(sql, apply is null ? new { options } : (object)new { options, apply });
        var shape = await _bed.Activities.PlanBatch(run, default);
        Assert.True(shape.Error is null, $"{shape.Error}");
        foreach (var (index, stage) in shape.Stages.Index())
        {
            var first = new BatchTaskRef(run.JobId, run.Run, index, 0, 0, stage.Name);
            var laidOut = stage.Reduces ? stage.With(await LayOutAsync(first)) : stage;
            foreach (var (level, count) in laidOut.Levels().Index()) await RunTasksAsync(first with { Level = level }, count);
        }

        return await _bed.Activities.RunFinalTask(run, default);
    }

    /// <summary>Checks that a query has the rows that it has in DuckDB, in their order.</summary>
    public async Task AssertSameAsync(string sql)
    {
        var outcome = await RunAsync(sql);
        Assert.True(outcome.Report.Error is null, $"{sql}: {outcome.Report.Error}");
        var folder = Path.GetDirectoryName(_bed.Folder[outcome.Container!, outcome.Files[0]]);
        var actual = $"FROM '{folder}/part-*.parquet'";
        var columns = await Duck.DescribeAsync(actual, default);
        RowSets.AssertSame(
            await Duck.ReadRowsAsync(sql, columns, 1_000_000, default), await Duck.ReadRowsAsync(actual, columns, 1_000_000, default),
            inOrder: true);
    }

    private async Task<int> LayOutAsync(BatchTaskRef stage)
    {
        var layout = await _bed.Activities.LayOutPartitions(stage, default);
        Assert.True(layout.Error is null, $"{layout.Error}");
        if (layout.Relays == 0) return layout.Tasks;
        var relay = stage with { IsRelay = true, StageName = BatchShapeStage.RelayName(stage.StageName) };
        await RunTasksAsync(relay, layout.Relays);
        return await LayOutAsync(relay);
    }

    private async Task RunTasksAsync(BatchTaskRef first, int count)
    {
        if (first.Level == 0) Tasks[first.StageName] = count;
        foreach (var task in Enumerable.Range(0, count).Select(index => first with { Index = index }))
        {
            var report = await RunTaskAsync(task, mayKill: true) ?? await RunTaskAsync(task, mayKill: false);
            Assert.True(report!.Error is null, $"{task}: {report.Error} {JsonSerializer.Serialize(Tasks)}");
        }
    }

    private async Task<TaskReport?> RunTaskAsync(BatchTaskRef task, bool mayKill)
    {
        _mayKill = mayKill;
        try
        {
            return await (task.Level == 0 ? _bed.Activities.RunStageTask(task, default) : _bed.Activities.RunMergeTask(task, default));
        }
        catch (StorageClient.KilledException)
        {
            Kills++;
            return null;
        }
        finally
        {
            _mayKill = false;
        }
    }

    private Task BeforeAsync(StorageRequest call)
    {
        // A task has all its inputs and outputs on the disk when it writes. Reads are far more, so only some of them look.
        lock (_random)
        {
            if (!call.IsChange && _random.Next(64) > 0) return Task.CompletedTask;
            if (_mayKill && call.IsChange && _random.Next(WritesPerKill) == 0) throw new StorageClient.KilledException();
        }

        var used = SizeOf(new DirectoryInfo(_temp.Path));
        return used <= DiskBytes ? Task.CompletedTask
            : throw new StorageException($"The disk has {used} bytes at {call}: {ListFiles()}. Stages: {JsonSerializer.Serialize(Tasks)}");
    }

    private string ListFiles() => string.Join(
        ", ", new DirectoryInfo(_temp.Path).EnumerateFiles("*", SearchOption.AllDirectories).Select(file => $"{file.Name} {SizeOf(file)}"));

    // Column chunks are fetched into sparse files, whose holes take no disk.
    private static long DiskUsage(FileInfo file)
    {
        const int Block = 512;
        // Its writer may be about to lock a new file, and would fail while it is open here.
        if (file.Length == 0) return 0;
        using var content = PortableFile.OpenRead(file.FullName);
        var (block, used) = (new byte[Block], 0L);
        for (int read; (read = content.ReadAtLeast(block, Block, throwOnEndOfStream: false)) > 0;)
            used += block.AsSpan(0, read).ContainsAnyExcept((byte)0) ? read : 0;
        return used;
    }

    private static long SizeOf(DirectoryInfo folder)
    {
        try
        {
            return folder.EnumerateFiles("*", SearchOption.AllDirectories).Sum(SizeOf);
        }
        catch (DirectoryNotFoundException)
        {
            // Another thread of the task has just removed a folder.
            return SizeOf(folder);
        }
    }

    private static long SizeOf(FileInfo file)
    {
        try
        {
            return DiskUsage(file);
        }
        catch (IOException)
        {
            // Another thread of the task is writing the file, or has just removed it.
            file.Refresh();
            return file.Exists ? file.Length : 0;
        }
    }
}
