using System.Text.Json;
using Microsoft.Extensions.Time.Testing;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Tests.Storage.Delta;

/// <summary>
/// A dataset that several writers change at random, and a model of its rows. At any step that a writer takes in the store another one may come in
/// between, or it dies there, or does not hear that it was done. What counts is done when its commit is in the log.
/// </summary>
internal sealed class TableHistory : IDisposable
{
    private const string Dataset = "d";
    private const int Deepest = 2;

    // A column more, or another type.
    private static readonly string[] s_shapes = ["{0} AS id", "{0}::BIGINT AS id, 'note' AS note", "{0}::SMALLINT AS id, 1.5::DOUBLE AS price", "{0}::DECIMAL(9,0) AS id"];

    private readonly Random _random;
    // Before today however far it goes: what is older than the clock by a minute counts as left by a dead writer.
    private readonly FakeTimeProvider _time = new(new DateTimeOffset(2016, 12, 1, 8, 0, 0, TimeSpan.Zero)) { AutoAdvanceAmount = TimeSpan.FromMilliseconds(1) };
    private readonly TemporaryFolder _folder = new();
    private readonly DuckDb _duck = new();
    private readonly List<Writer> _writers = [];
    private readonly List<SortedSet<int>> _states = [];
    private int _last;

    public TableHistory(int seed)
    {
        _random = new Random(seed);
        // It begins as a plain folder.
        Directory.CreateDirectory(_folder["datasets", Dataset]);
        foreach (var id in new[] { ++_last, ++_last }) _duck.Write($"SELECT {id} AS id", _folder["datasets", Dataset, $"{id}.parquet"]);
        _states.Add([1, 2]);
        for (var i = 0; i < 3; i++) _writers.Add(new Writer(this, i));
    }

    /// <summary>How many changes were committed, and how many writers died.</summary>
    public (int Commits, int Deaths) Seen { get; private set; }

    /// <summary>Lets a writer do something, or a reader look.</summary>
    public async Task StepAsync(int depth = 0)
    {
        if (depth == 0 && _random.Next(10) == 0) _time.Advance(TimeSpan.FromHours(_random.Next(60)));
        if (_random.Next(3) == 0)
        {
            await ReadAsync();
            return;
        }

        if (_writers.Where(w => !w.IsBusy).ToList() is not { Count: > 0 } free) return;
        await free[_random.Next(free.Count)].ActAsync(depth);
    }

    /// <summary>A reader sees one version whole: one that was there while it read.</summary>
    public async Task ReadAsync()
    {
        var first = _states.Count - 1;
        var rows = new SortedSet<int>();
        var found = await DatasetFetcher.ReadAsync(new DirectoryObjectStore(_folder.Path), Dataset, "id::INTEGER");
        Assert.All(found, id => Assert.True(rows.Add(int.Parse(id, System.Globalization.CultureInfo.InvariantCulture)), $"Row {id} is there twice."));
        Assert.True(_states.Skip(first).Any(s => s.SetEquals(rows)), $"after {Seen.Commits} commits: {string.Join(',', rows)} and not {string.Join(',', _states[^1])}");
    }

    public void Dispose()
    {
        _writers.ForEach(w => w.Dispose());
        _duck.Dispose();
        _folder.Dispose();
    }

    private sealed class LostAnswerException : Exception;

    private sealed class Writer(TableHistory history, int number) : IDisposable
    {
        private DatasetBed _bed = new(history._time, history._folder);
        private Func<SortedSet<int>, IEnumerable<int>> _effect = rows => rows;
        private int _depth;
        private int _isInterrupted;

        public bool IsBusy { get; private set; }

        public async Task ActAsync(int depth)
        {
            (IsBusy, _depth) = (true, depth);
            _bed.Store.Before = BeforeAsync;
            _bed.Store.After = AfterAsync;
            if (history._random.Next(4) == 0) _bed.Store.KillAt(1 + history._random.Next(10));
            try
            {
                await (history._random.Next(10) switch
                {
                    < 5 => AppendAsync(),
                    5 => ReplaceAsync(),
                    6 => DeleteFileAsync(),
                    7 when history._random.Next(6) == 0 => EraseAsync(),
                    7 when history._random.Next(3) == 0 => DeleteAsync(),
                    _ => CompactAsync(),
                });
                _bed.Store.KillAt(0);
            }
            catch (Exception e) when (e is FaultyStore.KilledException or LostAnswerException)
            {
                // Another one takes its place, and remembers nothing.
                history.Seen = history.Seen with { Deaths = history.Seen.Deaths + 1 };
                _bed.Dispose();
                _bed = new DatasetBed(history._time, history._folder);
            }
            catch (StorageException e) when (e.MayHeal && e.Message.Contains("is being deleted", StringComparison.Ordinal))
            {
                // It comes again later.
            }
            catch (SqlExecutionException e) when (e.MayHeal)
            {
                // An erasure has taken a file away that a compaction was about to read: its next attempt gives up.
            }
            finally
            {
                IsBusy = false;
            }
        }

        public void Dispose() => _bed.Dispose();

        // Of several calls at a time, others come in between one: the model knows one commit after the other.
        private async Task BeforeAsync(StoreCall call)
        {
            if (_depth == Deepest || Interlocked.Exchange(ref _isInterrupted, 1) == 1) return;
            try
            {
                if (history._random.Next(call.IsChange ? 6 : 40) == 0) await history.StepAsync(_depth + 1);
            }
            finally
            {
                Volatile.Write(ref _isInterrupted, 0);
            }
        }

        private async Task AfterAsync(StoreCall call)
        {
            if (call.Operation != StoreOperation.Write || DeltaPath.Parse(call.Path) is not { IsCheckpoint: false }) return;
            var commit = await File.ReadAllTextAsync(history._folder["datasets", call.Path]);
            if (commit.Contains(DeltaProtocol.Erased, StringComparison.Ordinal)) return;
            using var info = JsonDocument.Parse(commit[..commit.IndexOf('\n', StringComparison.Ordinal)]);
            var operation = info.RootElement.GetProperty("commitInfo").GetProperty("operation").GetString();
            // A writer may end the deletion of one that has died.
            if (commit.Contains(TableRules.Deleted, StringComparison.Ordinal)) history._states.Add([]);
            else if (operation is not ("CONVERT" or "OPTIMIZE")) history._states.Add([.. _effect(history._states[^1])]);
            history.Seen = history.Seen with { Commits = history.Seen.Commits + 1 };
            if (history._random.Next(20) == 0) throw new LostAnswerException();
        }

        private async Task AppendAsync()
        {
            var (id, file, columns) = await WriteAsync();
            await _bed.Tables.CommitAsync(Dataset, _ =>
            {
                _effect = rows => rows.Append(id);
                return new TableChange("WRITE") { Added = [file], Columns = columns };
            }, default);
        }

        private async Task ReplaceAsync()
        {
            var (id, file, columns) = await WriteAsync();
            await _bed.Tables.CommitAsync(Dataset, table =>
            {
                _effect = _ => [id];
                return new TableChange("WRITE") { Added = [file], Removed = [.. table?.Files.Values ?? []], Columns = columns, IsWhole = true };
            }, default, replacesAll: true);
        }

        private Task DeleteFileAsync() => _bed.Tables.CommitAsync(Dataset, table =>
        {
            if (table is not { Files.Count: > 0 }) return null;
            var file = table.Files.Values.ElementAt(history._random.Next(table.Files.Count));
            var path = history._folder["datasets", DeltaPath.ToObject(Dataset, file.Path)];
            // Where an erasure has come in between, the file is gone, and this commit comes too late.
            var gone = File.Exists(path) ? history._duck.Rows($"SELECT id::INTEGER FROM '{path}'").Select(r => (int)r[0]!).ToList() : [];
            _effect = rows => rows.Except(gone);
            return new TableChange("DELETE") { Removed = [file] };
        }, default);

        private async Task EraseAsync()
        {
            var id = history._states[^1].ElementAtOrDefault(history._random.Next(history._states[^1].Count + 1));
            _effect = rows => rows.Except([id]);
            var eraser = new TableEraser(_bed.Store, _bed.Tables, _bed.Listing, _bed.Catalog, _bed.Footers, new ParquetFetcher(_bed.Store, _bed.Footers), history._time);
            await eraser.EraseAsync(Dataset, new DataSubject([new SubjectKey("id", $"{id}")]), default);
        }

        private Task DeleteAsync() => _bed.Tables.DeleteAsync(Dataset, default);

        private async Task CompactAsync()
        {
            var id = history._random.NextInt64(1L << 47).ToString("x12", System.Globalization.CultureInfo.InvariantCulture);
            var files = await _bed.Compactor.PlanAsync(Dataset, id, new CompactionOptions { MinFiles = 3 }, default);
            var sound = true;
            try
            {
                for (var i = 0; i < files && sound; i++) sound = await _bed.Compactor.WriteAsync(Dataset, id, i, default);
            }
            catch (Exception e) when (e is ConditionFailedException or ObjectNotFoundException)
            {
                // An erasure or a deletion has taken one of its files away.
                sound = false;
            }

            if (!sound || (files > 0 && !await _bed.Compactor.SwitchAsync(Dataset, id, default))) await _bed.Compactor.AbandonAsync(Dataset, id, default);
            else await _bed.Compactor.FinishAsync(Dataset, id, default);
        }

        private async Task<(int Id, DeltaAdd File, IReadOnlyList<ColumnSchema> Columns)> WriteAsync()
        {
            var id = ++history._last;
            var local = history._folder[$"{id}.parquet"];
            history._duck.Write($"SELECT {string.Format(System.Globalization.CultureInfo.InvariantCulture, s_shapes[history._random.Next(s_shapes.Length)], id)}", local);
            await using var content = File.OpenRead(local);
            var file = await _bed.Store.WriteAsync("datasets", $"{Dataset}/writer{number}~{id:x12}-0.parquet", content, WriteCondition.None, default);
            var footer = await _bed.Footers.ReadAsync(file, default);
            return (id, TableCommitter.Describe(Dataset, file, footer, []), [.. footer.Columns.Select(c => new ColumnSchema(c.Name, c.Type))]);
        }
    }
}
