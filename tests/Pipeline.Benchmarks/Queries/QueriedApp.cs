using System.Net;
using System.Text.Json;
using Npgsql;
using Pipeline.Benchmarks.Measuring;
using Pipeline.EndToEnd.Faults;

namespace Pipeline.Benchmarks.Queries;

/// <summary>A <c>serve</c> in a process of its own, with the sample's flights and airports, and its two kinds of client.</summary>
internal sealed class QueriedApp : IAsyncDisposable
{
    public static readonly string[] Tables = ["flights", "airports"];

    private readonly TemporaryFolder _folder = new();
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });
    private readonly HostProcess _process;
    private NpgsqlDataSource? _endpoint;

    private QueriedApp(string cache) => _process = HostProcess.Start(
        HostProcess.Command("Pipeline.Embedded", "serve", "--port", "0", "--postgres-port", "0", "--root", _folder.Path), _folder.Path,
        new Dictionary<string, string> { ["PipelineQueryCache"] = cache });

    public static async Task<QueriedApp> StartAsync(string cache, CancellationToken ct)
    {
        var app = new QueriedApp(cache);
        try
        {
            await app.ConnectAsync(ct);
            foreach (var table in Tables) await app.UploadAsync(table, ct);
            return app;
        }
        catch
        {
            await app.DisposeAsync();
            throw;
        }
    }

    public async Task<int> OverHttpAsync(string sql)
    {
        using var content = new StringContent(sql);
        using var response = await _http.PostAsync(new Uri("api/query", UriKind.Relative), content);
        if (response.StatusCode != HttpStatusCode.OK) throw new BenchmarkException(await response.Content.ReadAsStringAsync());
        using var result = JsonDocument.Parse(await response.Content.ReadAsByteArrayAsync());
        return result.RootElement.GetProperty("rows").GetArrayLength();
    }

    public async Task<int> OverEndpointAsync(string sql)
    {
        await using var command = _endpoint!.CreateCommand(sql);
        await using var reader = await command.ExecuteReaderAsync();
        var rows = 0;
        while (await reader.ReadAsync()) rows++;
        return rows;
    }

    public async ValueTask DisposeAsync()
    {
        if (_endpoint is not null) await _endpoint.DisposeAsync();
        _http.Dispose();
        await _process.DisposeAsync();
        _folder.Dispose();
    }

    private async Task ConnectAsync(CancellationToken ct)
    {
        var endpoint = new Uri((await _process.HearAsync("PostgreSQL endpoint: ", ct)).Split(' ')[0]);
        _http.BaseAddress = new Uri((await _process.HearAsync("Serving ", ct)).Split(" at ")[^1].Split(' ')[0]);
        using var keys = JsonDocument.Parse(await File.ReadAllTextAsync(Path.Combine(_folder.Path, "keys.json"), ct));
        var key = keys.RootElement.GetProperty("function").GetString();
        _http.DefaultRequestHeaders.Add("x-functions-key", key);
        _endpoint = NpgsqlDataSource.Create(
            $"Host={endpoint.Host};Port={endpoint.Port};Database=pipeline;Username=user;Password={key};No Reset On Close=true");
    }

    private async Task UploadAsync(string table, CancellationToken ct)
    {
        var folder = SamplesFolder.Find("data", table);
        foreach (var file in Directory.EnumerateFiles(folder, "*.parquet", SearchOption.AllDirectories))
        {
            using var content = new ByteArrayContent(await File.ReadAllBytesAsync(file, ct));
            var address = new Uri($"api/datasets/{table}/files/{Path.GetRelativePath(folder, file)}", UriKind.Relative);
            (await _http.PutAsync(address, content, ct)).EnsureSuccessStatusCode().Dispose();
        }

        (await _http.PostAsync(new Uri($"api/datasets/{table}/complete", UriKind.Relative), null, ct)).EnsureSuccessStatusCode().Dispose();
    }
}
