using System.Globalization;
using Pipeline.Storage;
using Pipeline.Tests.Storage;

namespace Pipeline.EndToEnd.Faults;

/// <summary>Processes that write to one dataset at once, of which some are killed at any moment: in a commit, a checkpoint, a clean-up.</summary>
public sealed class TableCrashTests(ITestOutputHelper output) : IDisposable
{
    private const int Rows = 130;

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("pipeline-table-crash-");

    public void Dispose() => _folder.Delete(recursive: true);

    [Theory]
    [InlineData(false)]
    [LongData(true)]
    public async Task Append_FromProcessesThatAreKilled_HasWhatWasAcknowledgedOnce(bool blobs)
    {
        var random = new Random(Seeds.Next(output));
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(3));
        await using var store = await HostStore.OpenAsync(blobs, _folder.FullName);
        var said = new List<string>();
        await using var one = Start(store, 0, Rows);
        await using var two = Start(store, 10_000, Rows);

        for (var life = 2; !one.Ended.IsCompleted || !two.Ended.IsCompleted; life++)
        {
            await using var third = Start(store, life * 10_000, 10_000);
            await third.HearAsync("added", limit.Token);
            await Task.Delay(random.Next(300), limit.Token);
            await third.KillAsync();
            said.Add(third.Said);
        }

        Assert.Equal((0, 0), (await one.Ended, await two.Ended));
        var acknowledged = said.Append(one.Said).Append(two.Said).SelectMany(s => s.Split('\n')).Where(l => l.StartsWith("added ", StringComparison.Ordinal))
            .Select(l => int.Parse(l.AsSpan(6).TrimEnd(), CultureInfo.InvariantCulture)).ToList();
        var rows = await RowsAsync(store.Objects);
        Assert.Equal(rows.Distinct().Count(), rows.Count);
        Assert.Empty(acknowledged.Except(rows));
        // What was committed and not acknowledged any more is one row a death.
        Assert.InRange(rows.Count - acknowledged.Count, 0, said.Count);
        Assert.True(await store.Objects.ListAsync("datasets", "d/_delta_log/", limit.Token).AnyAsync(f => f.Path.EndsWith(".checkpoint.parquet", StringComparison.Ordinal), limit.Token));
        output.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{rows.Count} rows, {said.Count} deaths"));
    }

    private HostProcess Start(HostStore store, int first, int count) => HostProcess.Start(
        HostProcess.Command("Pipeline.EndToEnd", TableWriter.Verb, store.Account.Length > 0 ? store.Account : Path.Combine(_folder.FullName, "store"),
            first.ToString(CultureInfo.InvariantCulture), count.ToString(CultureInfo.InvariantCulture)), _folder.FullName);

    private async Task<List<int>> RowsAsync(IObjectStore store)
    {
        using var footers = new FooterReader(store);
        using var duck = new DuckDb();
        var dataset = await new DatasetCatalog(store, new DatasetListing(store), footers).FindAsync("d", default);
        var rows = new List<int>();
        foreach (var file in dataset.Files)
        {
            var local = Path.Combine(_folder.FullName, "read.parquet");
            await using (var copy = File.Create(local))
            await using (var content = await store.OpenReadAsync(file.Object.Container, file.Object.Path, default))
                await content.CopyToAsync(copy);
            rows.AddRange(duck.Rows($"SELECT id FROM '{local}'").Select(r => (int)r[0]!));
        }

        return rows;
    }
}
