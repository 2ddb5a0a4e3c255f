using System.Data.Common;
using System.Runtime.InteropServices;
using System.Text.Json;
using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Training;

/// <summary>Makes samples of rows: reads a task's share of a dataset through DuckDB, shares the samples out among the shards, and writes
/// them as one blob with a range for each shard.</summary>
public sealed class SamplePreparer(IObjectStore store, ParquetFetcher fetcher, TimeProvider time)
{
    private const int ChunkBytes = 4 << 20;

    // A task holds all its samples until it ends. Decoding needs a core, so more tasks at once would only cost memory.
    private static readonly SemaphoreSlim s_cores = new(Environment.ProcessorCount);

    /// <summary>Prepares a task's share. Done twice, it writes the same bytes.</summary>
    /// <exception cref="TrainingException">A row cannot be learnt from.</exception>
    public async Task<DataReport> PrepareAsync(TrainingPlan plan, JobRun run, int number, CancellationToken cancellationToken)
    {
        if (!plan.IsStreamed)
            return await WriteAsync(plan, run, number, cancellationToken);
        await s_cores.WaitAsync(cancellationToken);
        try
        {
            LargeArrays.Collect();
            return await WriteAsync(plan, run, number, cancellationToken);
        }
        finally
        {
            s_cores.Release();
        }
    }

    private async Task<DataReport> WriteAsync(TrainingPlan plan, JobRun run, int number, CancellationToken cancellationToken)
    {
        var spec = plan.Spec;
        var task = plan.Tasks[number];
        var sorted = new Sorted(spec, number, plan.IsStreamed);
        var reader = new SampleReader(spec.Data, withLabel: true) { Names = sorted.Names };
        long bytes = 0;
        foreach (var file in task.Files)
        {
            var source = task.ForValidation ? plan.ValidationSource! : plan.Source;
            await QueryAsync(source, file, rows => AddAll(rows, file), cancellationToken);
            bytes += file.Bytes;
        }

        using var folder = plan.IsStreamed ? TaskFolder.Create() : null;
        await using Stream content = folder is null ? new MemoryStream() : File.Create(folder.File("samples"));
        var report = sorted.Write(content, number) with { BytesRead = bytes, Skipped = reader.Skipped };
        content.Position = 0;
        await store.WriteAsync(JobFiles.Container, run.Data(number), content, WriteCondition.None, cancellationToken);
        await store.WriteAsync(JobFiles.Container, run.DataReport(number), new MemoryStream(JsonSerializer.SerializeToUtf8Bytes(report, StoredJson.Options)), WriteCondition.None, cancellationToken);
        return report;

        bool AddAll(DbDataReader rows, DataFile file)
        {
            var keys = !task.ForValidation && spec.Strategy.ShardBy is not null ? new List<string>() : null;
            var chunkSize = plan.IsStreamed ? Math.Max(1, ChunkBytes / SampleReader.Empty(spec.Data).Stride) : int.MaxValue;
            foreach (var samples in reader.ReadChunks(rows, RowNames(spec.Data, file), keys, chunkSize))
            {
                cancellationToken.ThrowIfCancellationRequested();
                sorted.Add(samples, keys, file, task.ForValidation);
            }
            return true;
        }
    }

    /// <summary>Runs a source's query over some row groups.</summary>
    internal async Task<T> QueryAsync<T>(
        SampleSource source, DataFile file, Func<DbDataReader, T> read, CancellationToken cancellationToken)
    {
        using var folder = TaskFolder.Create();
        var slice = new ParquetSlice(DatasetFolders.Container, file.Path, file.ETag, source.Stored(), file.RowGroups) { Deletes = file.Deletes };
        var local = await fetcher.FetchAsync(slice, folder, cancellationToken);
        if (file.Offset is { } offset)
            local = local with { Rows = [new RowRange((local.Rows?[0].First ?? 0) + offset, file.Rows)] };
        using var session = DuckDbSession.Rent(new DuckDbSessionOptions { TempDirectory = folder.Path }, time);
        session.AddTable(source.ReadSchema(), [local.ToFile(source.PartitionColumns, file.Partition)]);
        session.Confine();
        var result = await session.RunAsync(source.Sql, read, cancellationToken);
        await fetcher.EnsureUnchangedAsync(slice, local, cancellationToken);
        return result;
    }

    // Names a row for messages, by its number among those that were read.
    private static Func<int, string> RowNames(DataSpec data, DataFile file)
    {
        var row = data.ValidationWhere is not null ? "Row (among those selected for training, or for validation)"
            : data.Where is null ? "Row" : "Row (among those matching data.where)";
        var first = (data.Where ?? data.ValidationWhere) is null ? file.FirstRow : 0;
        var name = $"{DatasetFolders.Container}/{DatasetUploads.ShownName(file.Path)}";
        return i => $"{row} {first + i} of {name}";
    }

    /// <summary>Samples on their way to their shards.</summary>
    private sealed class Sorted(TrainingSpec spec, int task, bool isStreamed)
    {
        private readonly SortedDictionary<string, PieceWriter> _training = new(StringComparer.Ordinal);
        private readonly SortedDictionary<string, PieceWriter> _validation = new(StringComparer.Ordinal);
        private readonly double[] _sums = new double[spec.Data.Features.Count + 1];
        private readonly double[] _squares = new double[spec.Data.Features.Count + 1];
        private readonly double[] _origins = new double[spec.Data.Features.Count + 1];
        private readonly Dictionary<double, long>?[] _texts = [.. spec.Data.Features.Select(f => f.Categories is null ? null : new Dictionary<double, long>())];
        private readonly long[]? _classes =
            spec.Data.Label is { Inferred: null, Classes.Count: > 0 and var count } ? new long[count] : null;
        private readonly long[] _missing = new long[spec.Data.Features.Count + 1];
        private readonly double[]?[] _ranges = new double[spec.Data.Features.Count + 1][];
        private readonly InferredLabels _labels = new(spec.Data.Label);
        private readonly ValidationSplit _split = new(spec, task, isStreamed);
        private SeededRandom _sampling = new(SeededRandom.Mix((ulong)spec.Seed, 0x73616d706c65, (ulong)task));
        private long _trained;
        private long _validated;

        /// <summary>The texts of all numbers that stand for one.</summary>
        public Dictionary<double, string> Names { get; } = [];

        public void Add(Samples samples, List<string>? keys, DataFile file, bool forValidation)
        {
            if (spec.Data.Sample is { } fraction)
                samples = Draw(samples, fraction, ref keys);
            var heldOut = forValidation ? null : _split.HeldOut(samples, file);
            for (var i = 0; i < samples.Count; i++)
            {
                var validates = heldOut?[i] ?? true;
                _labels.Add(samples.Labels[i], validates);
                if (validates)
                {
                    Shard(_validation, DataIndex.Name((int)((_validated++ + task) % DataIndex.ValidationParts))).Add(samples, i);
                    continue;
                }
                // In turn, so that shards have the same size and the same mixture however the data is sorted. Tasks start at
                // different shards, or the first would be larger by one for each task.
                var shard = keys is null ? DataIndex.Name((int)((_trained + task) % spec.Slices)) : keys[i];
                _trained++;
                Shard(_training, shard).Add(samples, i);
                Count(samples, i);
            }
            if (_training.Count > DataIndex.MostShards)
                throw new TrainingException($"strategy.shardBy has more than {DataIndex.MostShards} values, the maximum number of workers.", "Shard by a coarser key, such as hash(column) % 100.");
        }

        public DataReport Write(Stream content, int number)
        {
            var sampled = new List<int>();
            var texts = Names.Count == 0 ? null : _texts.Select((_, feature) => Strings(feature, sampled)).ToList();
            return new(Write(content, number, _training), Write(content, number, _validation), _trained, _sums, _squares, 0)
            {
                Origins = _origins,
                Ranges = _ranges,
                Texts = texts,
                SampledTexts = sampled.Count > 0 ? sampled : null,
                Classes = _classes,
                Missing = _missing.Any(count => count > 0) ? _missing : null,
                Labels = _labels.Counts(Names),
            };
        }

        private Samples Draw(Samples samples, double fraction, ref List<string>? keys)
        {
            var rows = Enumerable.Range(0, samples.Count).Where(_ => _sampling.Fraction() < fraction).ToList();
            var drawn = SampleReader.Empty(spec.Data);
            rows.ForEach(row => drawn.Add(samples, row));
            if (keys is { } all)
                keys = rows.ConvertAll(row => all[row]);
            return drawn;
        }

        private Dictionary<string, long> Strings(int index, List<int> sampled)
        {
            var feature = spec.Data.Features[index];
            var strings = (_texts[index] ?? []).ToDictionary(c => Names[c.Key], c => c.Value, StringComparer.Ordinal);
            if (feature.Text is not null || (feature.MayBeText && TextColumns.LooksLikeText(strings)))
            {
                var sample = TextColumns.Sample(strings);
                if (sample.Count < strings.Count)
                    sampled.Add(index);
                return sample;
            }
            return strings.Count <= Category.Most ? strings : throw new TrainingException(
                $"Feature '{feature.Column}' has more than {Category.Most:N0} distinct strings, too many for categories.",
                "Remove it or list it in data.exclude, or use only part of it, such as left(column, 3). List free text in data.text.");
        }

        private void Count(Samples samples, int index)
        {
            for (var f = 0; f < _texts.Length; f++)
            {
                var value = samples.Numbers[(index * samples.Width) + f];
                if (_texts[f] is { } texts)
                    Count(f, texts, value);
                else
                    Count(f, value);
            }
            Count(spec.Data.Features.Count, samples.Labels[index]);
            if (_classes is not null)
                _classes[(int)samples.Labels[index]]++;
        }

        private void Count(int feature, Dictionary<double, long> texts, double text)
        {
            if (text == Category.Missing)
                _missing[feature]++;
            else
                CollectionsMarshal.GetValueRefOrAddDefault(texts, text, out _)++;
        }

        private void Count(int column, double value)
        {
            if (double.IsNaN(value))
            {
                _missing[column]++;
                return;
            }
            if (_trained - _missing[column] == 1)
                _origins[column] = value;
            var range = _ranges[column] ??= [value, value];
            (range[0], range[1]) = (Math.Min(range[0], value), Math.Max(range[1], value));
            var distance = value - _origins[column];
            _sums[column] += distance;
            _squares[column] += distance * distance;
        }

        private PieceWriter Shard(SortedDictionary<string, PieceWriter> shards, string name) =>
            shards.TryGetValue(name, out var found) ? found
                : shards[name] = new PieceWriter(spec.Data, isStreamed, namesFiles: shards == _validation);

        private Dictionary<string, DataPiece> Write(Stream content, int number, SortedDictionary<string, PieceWriter> shards) =>
            shards.ToDictionary(shard => shard.Key, shard => shard.Value.Write(content, number, Names), StringComparer.Ordinal);
    }
}
