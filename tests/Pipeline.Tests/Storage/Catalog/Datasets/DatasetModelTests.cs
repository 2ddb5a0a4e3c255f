using System.Globalization;
using CsCheck;
using Pipeline.Jobs;
using Pipeline.Storage;
using Pipeline.Tests.Sql;

namespace Pipeline.Tests.Storage.Datasets;

/// <summary>
/// A dataset against a model in memory. Daily files with drifting types, repeats and bad values, overlapping jobs that read and write it,
/// and compactions run in a random order while storage calls fail. After every step, each acknowledged row is there once, as it was
/// written.
/// </summary>
public sealed class DatasetModelTests(ITestOutputHelper output)
{
    private const int Steps = 25;

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Dataset_AfterRandomStepsAndFaults_HasEveryAcknowledgedRowOnce()
    {
        string[] situations = ["compacted repeat", "conflict", "fault", "job", "rejected", "widened"];
        var seen = new HashSet<string>();
        await Gen.Int.SampleAsync(20, output, async seed =>
        {
            using var dataset = new GrowingDataset();
            var history = new History(dataset, new Random(seed), seen);
            await history.RunAsync();
        }, missing: () => situations.Except(seen));
    }

    private sealed class History(GrowingDataset dataset, Random random, HashSet<string> seen)
    {
        private const string Row = "id || ':' || code || ':' || amount::DOUBLE";

        // By the name of the upload; a job that replaces the dataset takes over all rows.
        private readonly Dictionary<string, List<string>> _rows = new() { [""] = [] };
        private readonly HashSet<string> _compacted = [];
        private readonly List<(JobRun Run, string Row, bool Replaces)> _jobs = [];
        private int _id;
        private int _rewrites;

        public async Task RunAsync()
        {
            await UploadAsync(isBad: false);
            for (var step = 0; step < Steps; step++)
            {
                await (random.Next(10) switch
                {
                    < 4 => UploadAsync(isBad: false),
                    4 => UploadAsync(isBad: true),
                    5 => CompactAsync(),
                    6 or 7 => BeginJobAsync(),
                    _ => EndJobAsync(),
                });
                Assert.Equal(
                    string.Join(' ', _rows.Values.SelectMany(rows => rows).Order(StringComparer.Ordinal)), await dataset.ReadAsync(Row));
            }
            await dataset.AssertConformsAsync();
        }

        private async Task UploadAsync(bool isBad)
        {
            var (name, kind, hasFractions) = ($"day{_rewrites}-{random.Next(6)}.csv", random.Next(6), random.Next(4) == 0);
            var rows = Enumerable.Range(0, random.Next(1, 4)).Select(_ => (
                Id: ++_id,
                Code: kind == 0 ? $"0{random.Next(1_000)}" : kind == 1 ? $"A{random.Next(10)}" : $"{random.Next(1, 1_000)}",
                Amount: random.Next(100) + (hasFractions ? 0.25 : 0))).ToList();
            var csv = "id,code,amount\n" + string.Concat(rows.Select(row => string.Create(
                CultureInfo.InvariantCulture,
                $"{row.Id},{row.Code},{(isBad ? "unknown" : row.Amount.ToString(CultureInfo.InvariantCulture))}\n")));
            // A file that replaces all rows may have any types.
            name = isBad ? "bad.csv" : name;
            var before = (await dataset.TableAsync())?.Metadata.SchemaString;
            try
            {
                await WithFaultsAsync(() => dataset.UploadAsync(name, csv));
            }
            catch (IncompatibleColumnsException) when (isBad || kind == 1)
            {
                seen.Add("rejected");
                return;
            }

            Assert.False(isBad);
            _rows[name] = [.. rows.Select(row => string.Create(CultureInfo.InvariantCulture, $"{row.Id}:{row.Code}:{row.Amount:0.0#}"))];
            if (_compacted.Remove(name))
                seen.Add("compacted repeat");
            if (before is not null && before != (await dataset.TableAsync()).Metadata.SchemaString)
                seen.Add("widened");
        }

        private async Task CompactAsync()
        {
            await WithFaultsAsync(dataset.CompactAsync);
            if (_rows.Count > 2)
                _compacted.UnionWith(_rows.Keys);
        }

        private async Task BeginJobAsync()
        {
            var (id, replaces) = (++_id, random.Next(2) == 0);
            var copy = $"(select {id}::BIGINT as id, code, amount from t order by t.id limit 1)";
            var first = _rows.Values.SelectMany(rows => rows).MinBy(row => int.Parse(row.Split(':')[0], CultureInfo.InvariantCulture))!;
            var run = await dataset.BeginJobAsync(replaces ? $"from t union all {copy}" : copy, replaces ? "replace" : "append");
            _jobs.Add((run, $"{id}{first[first.IndexOf(':', StringComparison.Ordinal)..]}", replaces));
        }

        private async Task EndJobAsync()
        {
            if (_jobs.Count == 0)
                return;
            var job = _jobs[random.Next(_jobs.Count)];
            _jobs.Remove(job);
            string? error = null;
            await WithFaultsAsync(async () => error = await dataset.EndJobAsync(job.Run));
            seen.Add(error is null ? "job" : "conflict");
            if (error is not null)
            {
                Assert.StartsWith("Write conflict", error, StringComparison.Ordinal);
                return;
            }

            _rows[""].Add(job.Row);
            if (job.Replaces) _rewrites++;
            foreach (var name in _rows.Keys.Where(name => job.Replaces && name.Length > 0).ToList())
            {
                // Its earlier rows cannot be found any more, so it would count twice.
                var again = await Assert.ThrowsAsync<IncompatibleColumnsException>(
                    () => dataset.UploadAsync(name, "id,code,amount\n0,1,1\n"));
                Assert.Contains("before a query rewrote", again.Message, StringComparison.Ordinal);
                _rows[""].AddRange(_rows[name]);
                _rows.Remove(name);
                _compacted.Remove(name);
            }
        }

        // One storage call fails, before or after it takes effect, and the whole step is retried, as by a user or by the task hub.
        private async Task WithFaultsAsync(Func<Task> step)
        {
            var (remaining, isAfter) = (random.Next(2) == 0 ? 0 : random.Next(1, 12), random.Next(2) == 0);
            Task Fail(StorageRequest _) =>
                Interlocked.Decrement(ref remaining) == 0 ? throw new StorageClient.KilledException() : Task.CompletedTask;
            (dataset.Store.Before, dataset.Store.After) = isAfter ? (Pass, Fail)
                : ((Func<StorageRequest, Task>)Fail, (Func<StorageRequest, Task>)Pass);
            try
            {
                await step();
            }
            catch (StorageClient.KilledException)
            {
                seen.Add("fault");
                await step();
            }
            finally
            {
                (dataset.Store.Before, dataset.Store.After) = (Pass, Pass);
            }

            static Task Pass(StorageRequest _) => Task.CompletedTask;
        }
    }
}
