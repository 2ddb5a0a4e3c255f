using System.Text;
using Microsoft.Extensions.Configuration;
using Pipeline.Storage;
using Pipeline.Tests.Batch;
using Pipeline.Tests.Batch.Statements;

namespace Pipeline.Tests.Storage;

/// <summary>Runs SQL over the files of the folder <c>lake:in</c>.</summary>
internal sealed class LakeBed : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    /// <param name="isRemote">Whether tasks must fetch files, as from an account.</param>
    public LakeBed(bool isRemote = false)
    {
        var connections = new StorageConnections(
            new ConfigurationBuilder().AddInMemoryCollection([new("PipelineConnections:lake:directory", _folder.Path)]).Build());
        Bed = new BatchBed(
            over: inner => isRemote
                ? StorageClient.Remote(new ConnectedStore(inner, connections)) : new ConnectedStore(inner, connections));
    }

    public BatchBed Bed { get; }

    public Task<string> SqlAsync(string sql) => Bed.SqlAsync(sql);

    /// <summary>Runs a job of one task, which must succeed, and returns its warnings.</summary>
    public async Task<string> WarningsAsync(string sql)
    {
        var report = (await Bed.Activities.RunFinalTask(await Bed.BeginAsync(sql), default)).Report;
        Assert.Null(report.Error);
        return string.Join('\n', report.Warnings ?? []);
    }

    /// <summary>Writes a file. The content of a Parquet file is given as a query.</summary>
    public void Write(string name, string content)
    {
        if (name.EndsWith(".parquet", StringComparison.Ordinal)) Bed.Duck.Write(content, PathOf(name));
        else Write(name, Encoding.UTF8.GetBytes(content));
    }

    public void Write(string name, byte[] content) => File.WriteAllBytes(PathOf(name), content);

    public string PathOf(string name)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(_folder["in", name])!);
        return _folder["in", name];
    }

    public void Dispose()
    {
        Bed.Dispose();
        _folder.Dispose();
    }
}
