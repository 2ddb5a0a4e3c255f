using CsCheck;
using Microsoft.Extensions.Configuration;
using Pipeline.Jobs;
using Pipeline.Storage;
using Pipeline.Tests.Sql;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Batch.Statements;

/// <summary>COPY INTO loads each file exactly once, or says why it does not.</summary>
public sealed class CopyIntoTests(ITestOutputHelper output)
{
    private const string Copy = "copy into t from 'lake:in'";

    private enum Step
    {
        Add,
        Change,
        Corrupt,
        Delete,
        Begin,
        End,
        Load,
        Optimize,
    }

    [Fact]
    [Trait("Tier", "Full")]
    public Task Table_UnderOverlapsCrashesAndRetries_HasEachFileOnce()
    {
        var kinds = Gen.Frequency((1, Gen.OneOf(Step.Add, Step.Begin, Step.End)), (1, Gen.Enum<Step>()));
        return Gen.Select(Gen.Bool, Gen.Select(kinds, Gen.Int[0, 9999]).Array[16]).SampleAsync(3, output, async drawn =>
        {
            using var history = new History(drawn.Item1 ? "csv" : "parquet");
            await history.Lake.Bed.SqlAsync("create table t (file int, version int)");
            (Step, int)[] first = [(Step.Add, 0), (Step.Begin, 0), (Step.Add, 0), (Step.Begin, 1)];
            foreach (var (step, draw) in first.Concat(drawn.Item2)) await history.RunAsync(step, draw);
            await history.FinishAsync();
        });
    }

    [Fact]
    public async Task CsvFiles_AreReadWithTheTablesTypes_AndABadOneIsNamed()
    {
        using var lake = new Lake();
        await lake.Bed.SqlAsync("create table t (zip varchar, n int, note varchar default 'none')");
        lake.Write("a.csv", "n,zip\n");
        lake.Write("b.csv", "n,zip\n1,1.50\n");
        lake.Write("c.csv", "zip,n\n01067,2.5\n");

        Assert.Contains("c.csv", await lake.Bed.SqlAsync(Copy), StringComparison.Ordinal);
        lake.Write("c.csv", "zip,n\n01067,2\n");

        Assert.Equal("2,0,0,1", await lake.Bed.SqlAsync(Copy));
        Assert.Equal("0,0,0,1", await lake.Bed.SqlAsync("copy into t from 'lake:in/c.csv'"));
        Assert.Equal("01067,2,none 1.50,1,none", await lake.Bed.SqlAsync("from t"));
    }

    [Fact]
    [Trait("Tier", "Long")]
    public async Task LoadedFiles_FollowARestoreAReplacementAndARename()
    {
        using var lake = new Lake();
        var bed = lake.Bed;
        lake.Write("a.csv", "n\n1\n");
        Assert.Contains("WITH NO DATA", await bed.RejectionAsync(Copy), StringComparison.Ordinal);
        await bed.SqlAsync("create table t as from 'lake:in' with no data");
        Assert.Contains("behind a connection", await bed.RejectionAsync("copy into t from t"), StringComparison.Ordinal);
        await bed.SqlAsync(Copy);

        await new TableRestore(lake.Store, bed.Get<DatasetCatalog>(), bed.Get<TableCommitter>()).RestoreAsync(new("t", 0), default);
        Assert.StartsWith("1,", await bed.SqlAsync(Copy), StringComparison.Ordinal);
        await bed.SqlAsync("truncate t");
        Assert.StartsWith("0,", await bed.SqlAsync(Copy), StringComparison.Ordinal);
        await bed.SqlAsync("create or replace table t as select 7 as n");
        Assert.Contains("were replaced", await bed.RejectionAsync(Copy), StringComparison.Ordinal);
        await bed.SqlAsync("create or replace table t (n int)");
        Assert.StartsWith("1,", await bed.SqlAsync(Copy), StringComparison.Ordinal);
        await bed.SqlAsync("alter table t rename to u");
        Assert.StartsWith("0,", await bed.SqlAsync("copy into u from 'lake:in'"), StringComparison.Ordinal);
    }

    private sealed class Lake : IDisposable
    {
        private readonly TemporaryFolder _folder = new();
        private int _writes;

        public Lake()
        {
            Directory.CreateDirectory(_folder["in"]);
            var settings = new ConfigurationBuilder().AddInMemoryCollection([new("PipelineConnections:lake:directory", _folder.Path)])
                .Build();
            Bed = new BatchBed(over: inner => Store = new StorageClient(new ConnectedStore(inner, new StorageConnections(settings))));
        }

        public BatchBed Bed { get; }

        public StorageClient Store { get; private set; } = null!;

        public void Write(string name, string text) => Write(name, path => File.WriteAllText(path, text));

        // Each write is older than the one before, so that no order of times could stand in for the record of files.
        public void Write(string name, Action<string> write)
        {
            write(_folder["in", name]);
            File.SetLastWriteTimeUtc(_folder["in", name], DateTime.UtcNow.AddDays(-++_writes));
        }

        public void Delete(string name) => File.Delete(_folder["in", name]);

        public void Dispose()
        {
            Bed.Dispose();
            _folder.Dispose();
        }
    }

    /// <summary>A planned run with the versions of the files that it has to decide on, and those that the table had then.</summary>
    private sealed record OpenRun(JobRun Run, Dictionary<int, int> Pending, Dictionary<int, int> Known, bool Skips);

    /// <summary>Each version of a file has one row, which names it.</summary>
    private sealed class History(string format) : IDisposable
    {
        private static readonly string[] s_sources = ["lake:in", "LAKE:in/*", "lake:**/f*"];

        private readonly Dictionary<int, int> _files = [];
        private readonly Dictionary<int, int> _known = [];
        private readonly List<string> _rows = [];
        private readonly List<OpenRun> _open = [];
        private readonly List<JobRun> _ended = [];
        private int _next;

        public Lake Lake { get; } = new();

        public void Dispose() => Lake.Dispose();

        public async Task RunAsync(Step step, int draw)
        {
            var file = _files.Keys.ElementAtOrDefault(draw % Math.Max(1, _files.Count));
            if (step == Step.Add) Write(++_next);
            if (step == Step.Change) Write(file);
            if (step == Step.Delete && _files.Remove(file)) Lake.Delete(NameOf(file));
            if (step == Step.Corrupt) await CorruptAndCorrectAsync(++_next);
            if (step == Step.Optimize) await Lake.Bed.SqlAsync("optimize t");
            if (step is Step.Begin or Step.Load) await BeginAsync(draw);
            if (step == Step.Load) await EndAsync(_open[^1], draw);
            if (step == Step.End && _open.Count > 0) await EndAsync(_open[draw % _open.Count], draw);
        }

        public async Task FinishAsync()
        {
            await RunAsync(Step.Load, 0);
            foreach (var run in _open.ToList()) await EndAsync(run, 0);
            foreach (var run in _ended) await Lake.Bed.EndAsync(run);
            Assert.Empty(_files.Except(_known));
            Assert.StartsWith("0,", await Lake.Bed.SqlAsync(Copy), StringComparison.Ordinal);
            await AssertRowsAsync();
        }

        private string NameOf(int file) => $"f{file}.{format}";

        private void Write(int file)
        {
            var version = _files[file] = ++_next;
            if (format == "csv") Lake.Write(NameOf(file), $"file,version\n{file},{version}\n");
            else Lake.Write(NameOf(file), path => Lake.Bed.Duck.Write($"select {file} as file, {version} as version", path));
        }

        private async Task CorruptAndCorrectAsync(int file)
        {
            Lake.Write(NameOf(file), "file,version\n1,oops\n");
            var (run, shape) = await Lake.Bed.PlanAsync(await StatementRuns.SpecAsync($"{Copy} on change skip"), $"bad-{file}");
            Assert.Contains(NameOf(file), shape.Error?.Message ?? await Lake.Bed.EndAsync(run), StringComparison.Ordinal);
            await AssertRowsAsync();
            Write(file);
        }

        private async Task BeginAsync(int draw)
        {
            var sql = $"copy into t from '{s_sources[draw % s_sources.Length]}'";
            var pending = _files.Except(_known).ToDictionary();
            var skips = draw % 2 == 0;
            if (pending.Keys.Any(_known.ContainsKey))
            {
                var (_, shape) = await Lake.Bed.PlanAsync(await StatementRuns.SpecAsync(sql), $"changed-{++_next}");
                Assert.Contains("have changed", shape.Error?.Message, StringComparison.Ordinal);
                sql += skips ? " on change skip" : " on change append";
            }
            _open.Add(new OpenRun(await Lake.Bed.BeginAsync(sql), pending, new(_known), skips));
        }

        private async Task EndAsync(OpenRun open, int draw)
        {
            _open.Remove(open);
            var read = open.Pending.Where(file => !open.Skips || !open.Known.ContainsKey(file.Key)).ToList();
            var isOutdated = read.Except(_files).Any()
                || open.Pending.Keys.Any(file => open.Known.GetValueOrDefault(file) != _known.GetValueOrDefault(file));

            var result = await Lake.Bed.EndDespiteCrashAsync(open.Run, Lake.Store, draw / 10 % 9);

            if (!isOutdated)
            {
                Assert.StartsWith($"{read.Count},", result, StringComparison.Ordinal);
                _rows.AddRange(read.Select(file => $"{file.Key},{file.Value}"));
                foreach (var (file, version) in open.Pending) _known[file] = version;
                _ended.Add(open.Run);
            }
            await AssertRowsAsync();
        }

        private async Task AssertRowsAsync() =>
            Assert.Equal(string.Join(' ', _rows.Order(StringComparer.Ordinal)), await Lake.Bed.SqlAsync("from t"));
    }
}
