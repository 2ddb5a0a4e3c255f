using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using Pipeline.Grid.Applications;
using Pipeline.Grid.Applications.Modules;
using Pipeline.Grid.Browsers;
using Pipeline.Grid.Spec;
using Pipeline.Grid.Units;
using Pipeline.Grid.Wire;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Grid.Splitting;

/// <summary>Has an application split its input, and puts inputs and shared files where hosts fetch them.</summary>
internal sealed class Splitter(IObjectStore store, UnitPages pages)
{
    /// <summary>The most units of a job.</summary>
    public const int MaxUnits = 1_000_000;

    public const int UnitsPerPage = 250;
    private const int WritesAtOnce = 16;
    private const long MaxInputBytes = 64L << 20;

    /// <summary>The spec with the version of <c>wasm</c> that its module needs, unless it asks for an earlier one.</summary>
    public async Task<GridSpec> ChooseVersionAsync(GridSpec spec, CancellationToken ct) =>
        spec.Application is ModuleApplication module
            ? spec with { Application = await module.ForNewJobAsync(spec.Source, spec.Version ?? int.MaxValue, store, ct) } : spec;

    public async Task<bool> RunsInBrowsersAsync(GridSpec spec, CancellationToken ct) =>
        await BrowserRules.ObstacleAsync(spec, store, ct) is null;

    /// <summary>Splits the input of a job. Done twice, it writes the same.</summary>
    /// <exception cref="InvalidDataException">The input is not what the application reads.</exception>
    public async Task<GridShape> SplitAsync(JobRun run, GridSpec spec, CancellationToken cancellationToken)
    {
        var (files, builder, count, page) = (new SharedFiles(store), new PageBuilder(run.JobId), 0, 0);
        var options = new ParallelOptions { MaxDegreeOfParallelism = WritesAtOnce, CancellationToken = cancellationToken };
        await Parallel.ForEachAsync(SetUpAllAsync().OfType<InputFile>(), options, async (file, token) =>
            await store.WriteAsync(GridFiles.Container, file.Path, new MemoryStream(file.Content), WriteCondition.None, token));
        return count > 0 ? new GridShape(count, page) : throw new InvalidDataException("The input is empty: there are no work units.");

        // One after the other, as the writing of inputs asks for more: what is in memory is bounded by the writes at once.
        async IAsyncEnumerable<InputFile?> SetUpAllAsync()
        {
            await foreach (var draft in DraftsAsync(spec, cancellationToken))
            {
                yield return builder.Add(await SetUpAsync(draft, count++, spec.Bounds, files, cancellationToken), draft.Input);
                if (builder.Units.Count == UnitsPerPage)
                    yield return await WritePageAsync();
            }
            if (builder.Units.Count > 0)
                yield return await WritePageAsync();
        }

        async Task<InputFile?> WritePageAsync()
        {
            var lastBundle = builder.FinishBundle();
            await pages.WriteAsync(run, page++, new UnitPage([.. files.All], builder.Units), cancellationToken);
            builder = new PageBuilder(run.JobId);
            return lastBundle;
        }
    }

    /// <summary>Counts the units, without making them.</summary>
    public async Task<JobSize> CountAsync(GridSpec spec, CancellationToken cancellationToken)
    {
        var (units, flops, memory, disk) = (0, 0.0, 0L, 0L);
        await foreach (var draft in DraftsAsync(spec, cancellationToken))
        {
            units++;
            flops += spec.Bounds.Flops ?? draft.Flops;
            memory = Math.Max(memory, spec.Bounds.MemoryBytes ?? draft.MemoryBytes);
            disk = Math.Max(disk, spec.Bounds.DiskBytes ?? draft.DiskBytes);
        }
        return new JobSize(units, flops, memory, disk);
    }

    private async IAsyncEnumerable<UnitDraft> DraftsAsync(GridSpec spec, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var names = new HashSet<string>(StringComparer.Ordinal);
        await foreach (var draft in spec.Application.SplitAsync(spec.Source, store, cancellationToken))
        {
            Check(draft, names);
            yield return draft;
        }
    }

    private static async Task<UnitSetup> SetUpAsync(UnitDraft draft, int number, UnitBounds bounds, SharedFiles files, CancellationToken cancellationToken)
    {
        var places = new List<int>();
        foreach (var path in draft.SharedFiles.Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal))
            places.Add(await files.PlaceOfAsync(path, cancellationToken));
        return new UnitSetup(
            number, draft.Name, Convert.ToHexStringLower(SHA256.HashData(draft.Input.Span)), places,
            bounds.Flops ?? draft.Flops, bounds.MemoryBytes ?? draft.MemoryBytes, bounds.DiskBytes ?? draft.DiskBytes);
    }

    private static void Check(UnitDraft draft, HashSet<string> names)
    {
        if (!GridNames.IsId(draft.Name) || !names.Add(draft.Name))
            throw new InvalidDataException($"'{draft.Name}' is not a valid work unit name: use letters, digits, '-' and '_', unique within the job.");
        if (names.Count > MaxUnits)
            throw new InvalidDataException(
                $"The input yields more than {MaxUnits:N0} work units. Make them larger, or split the input over several jobs.");
        if (draft.Input.Length > MaxInputBytes)
            throw new InvalidDataException($"The input of unit '{draft.Name}' is {ByteSize.Format(draft.Input.Length)}; the limit is {ByteSize.Format(MaxInputBytes)}. Make units smaller.");
        if (!(draft.Flops > 0) || !double.IsFinite(draft.Flops) || draft.MemoryBytes < 0 || draft.DiskBytes < 0)
            throw new InvalidDataException($"Work unit '{draft.Name}' declares no operations, or negative memory or disk.");
    }
}
