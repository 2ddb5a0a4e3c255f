using System.Text;
using System.Text.Json;

namespace Pipeline.EndToEnd.Uploads.Arrivals;

/// <summary>Delivers random files to the dataset <c>t</c> as several kinds of writers do, and knows what must become of each.</summary>
/// <param name="app">The app.</param>
/// <param name="random">The source of all choices.</param>
/// <param name="meanwhile">Runs between two writes.</param>
/// <param name="written">Is told of each blob.</param>
internal sealed class RandomWriters(ArrivalApp app, Random random, Func<Task> meanwhile, Action<string> written)
{
    private static readonly string[] s_portableNames = ["monday", "Umsätze 100%", "a#b&c", "it's"];
    private static readonly string[] s_names = OperatingSystem.IsWindows() ? s_portableNames
        : [.. s_portableNames, "orders_2026-12-01T10:00:00Z", "what?", "a*b", "\"q\" <x>|y", "NUL", "v1./z"];

    private readonly Dictionary<string, long[]> _committed = [];
    private readonly HashSet<string> _listed = [];
    private long _lastId;
    private int _batches;

    /// <summary>The rows that the table must have.</summary>
    public List<long> Ids => [.. _committed.Values.SelectMany(ids => ids).Order()];

    /// <summary>The files that must be listed as not loaded.</summary>
    public List<string> Listed => [.. _listed.Order(StringComparer.Ordinal)];

    /// <summary>Deliveries whose outcome does not depend on whether the table exists yet.</summary>
    public Func<Task>[] First => [CopyGoodAsync, CopyCorruptAsync, SparkAsync, DatabricksAsync];

    public Func<Task>[] All =>
    [
        .. First, CopyGoodAsync, CopyUnfittingAsync, ReplaceAsync, SparkOverwriteAsync, SparkFailureAsync, DatabricksOverwriteAsync,
        DatabricksFailureAsync, StreamAsync, DeltaFailureAsync,
    ];

    private Task CopyGoodAsync() => WriteCommittedAsync(NewCopy(Pick([".parquet", ".csv", ".jsonl"])));

    private Task CopyCorruptAsync() =>
        WriteListedAsync(NewCopy(Pick([".parquet", ".jsonl", ".pdf"])), "{\"id\": 1}\n{ not a table"u8.ToArray());

    private Task CopyUnfittingAsync() => random.Next(2) == 0
        ? WriteListedAsync(NewCopy(".parquet"), app.Parquet("select date '2026-12-01' as id"))
        : WriteListedAsync($"copied/other=1/{++_lastId}.csv", "id\n0\n"u8.ToArray());

    // Overwrites a good copy, or corrects a bad one.
    private Task ReplaceAsync() => WriteCommittedAsync(Pick([.. _committed.Keys.Concat(_listed)
        .Where(path => path.StartsWith("copied/day=", StringComparison.Ordinal) && !path.EndsWith(".pdf", StringComparison.Ordinal))]));

    private Task SparkAsync() => SparkAsync(Day("spark"));

    private async Task SparkAsync(string folder)
    {
        var job = Uuid();
        await WriteCommittedAsync($"{folder}part-00000-{job}.c000.snappy.parquet");
        await meanwhile();
        await WriteCommittedAsync($"{folder}part-00001-{job}.c000.snappy.parquet");
        await WriteAsync("spark/_SUCCESS", []);
    }

    private async Task SparkOverwriteAsync()
    {
        var folder = Day("spark");
        foreach (var file in await app.Blobs.ListAsync("datasets", $"t/{folder}", default).ToListAsync())
        {
            await app.Blobs.DeleteAsync("datasets", file.Path, default);
            _committed.Remove(file.Path["t/".Length..]);
        }

        await meanwhile();
        await SparkAsync(folder);
    }

    // The first version of Hadoop's committer leaves its files in a hidden folder, and the second at their final names.
    private async Task SparkFailureAsync()
    {
        await WriteAsync($"spark/_temporary/0/task_1/day=1/part-00000-{Uuid()}.c000.snappy.parquet", Unwanted());
        await WriteListedAsync($"{Day("failed")}part-00000-{Uuid()}.c000.snappy.parquet", Unwanted());
    }

    private Task DatabricksAsync() => DatabricksAsync(Day("dbio"), []);

    private Task DatabricksOverwriteAsync()
    {
        var folder = Day("dbio");
        return DatabricksAsync(folder, [.. _committed.Keys.Where(path => path.StartsWith(folder, StringComparison.Ordinal))]);
    }

    private async Task DatabricksAsync(string folder, string[] removed)
    {
        var transaction = random.NextInt64();
        var task = $"part-00000-tid-{transaction}-{Uuid()}";
        string[] added = [$"{task}-2-1.c000{Pick([".snappy.parquet", ".csv"])}"];
        await WriteAsync($"{folder}_started_{transaction}", []);
        await WriteListedAsync($"{folder}{task}-1-1.c000.snappy.parquet", Unwanted());
        await WriteCommittedAsync(folder + added[0]);
        await meanwhile();
        var manifest = JsonSerializer.SerializeToUtf8Bytes(new { added, removed = removed.Select(path => path[folder.Length..]) });
        await WriteAsync($"{folder}_committed_{transaction}", manifest);
        await WriteAsync("dbio/_SUCCESS", []);
        foreach (var path in removed) _committed.Remove(path);
    }

    private async Task DatabricksFailureAsync()
    {
        var folder = Day("dbio");
        var transaction = random.NextInt64();
        await WriteAsync($"{folder}_started_{transaction}", []);
        await WriteListedAsync($"{folder}part-00000-tid-{transaction}-{Uuid()}-1-1.c000.csv", "id\n0\n"u8.ToArray());
    }

    private async Task StreamAsync()
    {
        var file = $"{Day("stream")}part-00000-{Uuid()}.c000.snappy.parquet";
        await WriteListedAsync($"{Day("stream")}part-00000-{Uuid()}.c000.snappy.parquet", Unwanted());
        await WriteCommittedAsync(file);
        await meanwhile();
        var entry = JsonSerializer.Serialize(new { path = $"abfss://datasets@account.example/t/{file}", isDir = false, action = "add" });
        await WriteAsync($"stream/_spark_metadata/{_batches++}", Encoding.UTF8.GetBytes($"v1\n{entry}"));
    }

    private Task DeltaFailureAsync() =>
        WriteListedAsync(Pick([$"day=1/0-{Uuid()}-0.parquet", $"day=1/part-00000-{Uuid()}.c000.parquet"]), Unwanted());

    private Task WriteCommittedAsync(string path)
    {
        var ids = _committed[path] = [.. Enumerable.Range(0, random.Next(1, 3)).Select(_ => ++_lastId)];
        _listed.Remove(path);
        return WriteAsync(path, Path.GetExtension(path) switch
        {
            ".csv" => Encoding.UTF8.GetBytes($"id\n{string.Join('\n', ids)}\n"),
            ".jsonl" => Encoding.UTF8.GetBytes(string.Join('\n', ids.Select(id => JsonSerializer.Serialize(new { id })))),
            _ => app.Parquet($"select unnest([{string.Join(',', ids)}])::bigint as id"),
        });
    }

    private Task WriteListedAsync(string path, byte[] content)
    {
        _listed.Add(path);
        return WriteAsync(path, content);
    }

    private async Task WriteAsync(string path, byte[] content)
    {
        await app.CopyAsync($"datasets/t/{path}", content);
        written($"datasets/t/{path}");
    }

    private byte[] Unwanted() => app.Parquet("select 0::bigint as id");

    private string NewCopy(string extension) => $"{Day("copied")}{Pick(s_names)}.{++_lastId}{extension}";

    private string Day(string writer) => $"{writer}/day={random.Next(1, 3)}/";

    private Guid Uuid() => new(random.Next(), 0, 0, BitConverter.GetBytes(random.NextInt64()));

    private string Pick(string[] choices) => choices[random.Next(choices.Length)];
}
