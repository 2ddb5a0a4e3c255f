using System.Text;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Pipeline.Storage;

namespace Pipeline.Tests.Storage.Pseudonyms;

/// <summary>A store in a folder with all that works with datasets, as an app has it.</summary>
internal sealed class PseudonymBed : IDisposable
{
    private readonly ServiceProvider _services;
    private readonly TemporaryFolder _folder;
    private readonly bool _isShared;

    /// <summary>Makes a bed.</summary>
    /// <param name="secret">The secret of the ring.</param>
    /// <param name="shared">The folder, where several have one.</param>
    public PseudonymBed(string? secret = null, PseudonymBed? shared = null)
    {
        (_folder, _isShared) = (shared?._folder ?? new TemporaryFolder(), shared is not null);
        _services = new ServiceCollection().AddLogging().AddPipelineStorage(new ConfigurationBuilder()
            .AddInMemoryCollection(new Dictionary<string, string?> { [ObjectStoreFactory.StoreRootKey] = _folder.Path, [PseudonymKeys.Setting] = secret }).Build()).BuildServiceProvider();
    }

    public IObjectStore Store => Get<IObjectStore>();

    public T Get<T>() where T : notnull => _services.GetRequiredService<T>();

    /// <summary>Sets the columns of a dataset, and rewrites what it has.</summary>
    public async Task SetAsync(string dataset, params string[] columns)
    {
        await Get<PseudonymRewriter>().SetAsync(dataset, columns, default);
        Assert.Equal(0, await Get<PseudonymRewriter>().RewriteAsync(dataset, TimeSpan.MaxValue, default));
    }

    public async Task<string> OfAsync(string text) => (await Get<PseudonymKeys>().GetAsync(default)).Of(text);

    /// <summary>Uploads a text as a file, and closes the upload.</summary>
    public async Task UploadAsync(string dataset, string name, string text, bool waits = false)
    {
        await Get<DatasetWriter>().WriteAsync(dataset, name, new MemoryStream(Encoding.UTF8.GetBytes(text)), default, waits);
        await Get<DatasetWriter>().CompleteAsync(dataset, default);
    }

    /// <summary>Copies a Parquet file into a dataset's folder, as people do with other tools.</summary>
    public async Task CopyAsync(string path, string sql)
    {
        var local = Path.Combine(_folder.Path, "copy.tmp");
        using (var duck = new DuckDb())
            duck.Write(sql, local);
        await using (var file = File.OpenRead(local))
            await Store.WriteAsync("datasets", path, file, WriteCondition.None, default);
        File.Delete(local);
    }

    public async Task<List<string>> RowsAsync(string dataset, string sql) => [.. (await DatasetFetcher.ReadAsync(Store, dataset, sql)).Order(StringComparer.Ordinal)];

    /// <summary>The files below the store's folder whose bytes, also unpacked, hold a text.</summary>
    public List<string> FilesWith(string text) => Canary.FilesWith(_folder.Path, text);

    public void Dispose()
    {
        _services.Dispose();
        if (!_isShared) _folder.Dispose();
    }
}
