using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Pipeline.Jobs;
using Pipeline.Uploads;

namespace Pipeline.EndToEnd.Faults;

/// <summary>A host that dies while it imports a file into a dataset with pseudonyms leaves no real value in the store.</summary>
public sealed class PseudonymCrashTests : IDisposable
{
    private const int Rows = 200_000;

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("pipeline-pseudonyms-");

    [Fact]
    [Trait("Tier", "Long")]
    public async Task Import_HostKilledMidway_EndsAfterTheRestartAndLeavesNoOriginal()
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(3));
        var root = _folder.FullName;
        await using var store = await HostStore.OpenAsync(false, root);
        string? job;
        await using (var first = ServedHost.Start(root, store))
        {
            using var http = await first.ConnectAsync(root, limit.Token);
            (await http.PutAsJsonAsync("api/datasets/people/pseudonyms", new { columns = new[] { "email" } }, limit.Token)).EnsureSuccessStatusCode();
            job = await UploadAsync(http, limit.Token);
            await first.HearBeginAsync(nameof(ImportActivities.ReadImport), limit.Token);
            await first.Process.KillAsync();
        }

        Assert.NotEmpty(FilesWith("canary"));
        await using var second = ServedHost.Start(root, store);
        using var again = await second.ConnectAsync(root, limit.Token);
        Assert.Equal(JobStatus.Completed, (await again.EndAsync(job!, limit.Token)).Status);

        await again.EnsureSubmittedAsync("count", """{ "kind": "batch", "name": "count", "tables": { "people": "people" }, "query": "select count(*) as n, count(distinct email) as people, min(email) like 'psn1-%' as hidden from people" }""", limit.Token);
        Assert.Equal([$"{Rows}, {Rows / 2}, true"], await again.RowsAsync("count", limit.Token));
        Assert.Empty(FilesWith("canary"));
    }

    public void Dispose() => _folder.Delete(recursive: true);

    // As the command line sends large files.
    private static async Task<string?> UploadAsync(HttpClient http, CancellationToken cancellationToken)
    {
        var text = new StringBuilder("id,email\n");
        for (var i = 0; i < Rows; i++) text.Append(CultureInfo.InvariantCulture, $"{i},{i / 2}.canary@example.org\n");
        var bytes = Encoding.UTF8.GetBytes(text.ToString());
        var sha256 = Convert.ToHexStringLower(SHA256.HashData(bytes));
        (await http.PutAsync(new Uri($"api/datasets/people/parts/{sha256}/0", UriKind.Relative), new ByteArrayContent(bytes), cancellationToken)).EnsureSuccessStatusCode();
        (await http.PutAsync(new Uri($"api/datasets/people/files/people.csv?sha256={sha256}", UriKind.Relative), null, cancellationToken)).EnsureSuccessStatusCode();
        using var closed = await http.PostAsync(new Uri("api/datasets/people/complete", UriKind.Relative), null, cancellationToken);
        return (await closed.Content.ReadFromJsonAsync<JobAccepted>(cancellationToken))?.Id;
    }

    private List<string> FilesWith(string text)
    {
        var bytes = Encoding.UTF8.GetBytes(text);
        return [.. _folder.EnumerateFiles("*", SearchOption.AllDirectories).Where(f => f.Length > 0 && Read(f).AsSpan().IndexOf(bytes) >= 0).Select(f => f.FullName)];

        // The running host has some of them open.
        static byte[] Read(FileInfo file)
        {
            using var stream = file.Open(FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
            using var copy = new MemoryStream();
            stream.CopyTo(copy);
            return copy.ToArray();
        }
    }
}
