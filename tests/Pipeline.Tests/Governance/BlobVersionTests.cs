using System.Collections.Concurrent;
using System.Net;
using System.Text;
using System.Web;
using Azure.Core.Pipeline;
using Azure.Storage.Blobs;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Time.Testing;
using Pipeline.Governance;
using Pipeline.Storage;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Governance;

/// <summary>Erasure in an account with blob versioning, which Azurite lacks: a mock answers List Blobs and Delete Blob.</summary>
public sealed class BlobVersionTests : IDisposable
{
    private readonly Account _account = new();

    public void Dispose() => _account.Dispose();

    [Fact]
    public async Task Erase_WithSoftDelete_DeletesPreviousVersionsByIdAndGivesTheLastDay()
    {
        var rest = await EraseAsync("7");

        Assert.Equal(["/datasets/d/deleted.parquet@v1", "/datasets/d/replaced.json@v2"], _account.Deleted.Order(StringComparer.Ordinal));
        Assert.Equal("until 2027-01-02 (UTC)", Assert.Single(rest).Until);
    }

    [Theory]
    [InlineData(null)]
    [InlineData("a week")]
    public async Task Erase_WithoutKnownRetention_LeavesAndReportsVersions(string? days)
    {
        Assert.Contains(VersionEraser.Setting, Assert.Single(await EraseAsync(days)).Until, StringComparison.Ordinal);
        Assert.Empty(_account.Deleted);
    }

    [Fact]
    public async Task Erase_WithoutPermission_ReportsTheRole()
    {
        _account.DeniesDeletion = true;

        Assert.Contains(await EraseAsync("7"), rest => rest.Where.Contains("Storage Blob Data Owner", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Vault_TwoAccounts_StoresRequestsInTheHosts()
    {
        using var folder = new TemporaryFolder();
        var (data, host) = (new DirectoryObjectStore(folder["data"]), new DirectoryObjectStore(folder["host"]));
        var vault = new SubjectVault(new TwoAccountObjectStore(data, host));

        await vault.KeepAsync("new", new DataSubject([new SubjectKey("email", "new@example.org")]), default);

        Assert.False(Directory.Exists(folder["data"]));
        Assert.Equal("new@example.org", (await vault.FindAsync("new", default))!.Keys[0].Value);
        await vault.ForgetAsync("new", default);
        Assert.Empty(Storage.Subjects.StoreSearch.Find(folder.Path, "@example.org"));
    }

    private Task<IReadOnlyList<SubjectRest>> EraseAsync(string? days)
    {
        var options = new BlobClientOptions { Transport = new HttpClientTransport(_account) };
        var store = new BlobObjectStore(new BlobServiceClient(new Uri("https://account.example"), options));
        var settings = new ConfigurationBuilder().AddInMemoryCollection([new(VersionEraser.Setting, days)]).Build();
        return new VersionEraser(store, settings, new FakeTimeProvider(new DateTimeOffset(2026, 12, 26, 23, 0, 0, TimeSpan.Zero)))
            .EraseAsync(default);
    }

    private sealed class Account : HttpMessageHandler
    {
        private const string Properties =
            "<Properties><Last-Modified>Sat, 26 Dec 2026 10:00:00 GMT</Last-Modified><Etag>0x1</Etag></Properties>";

        public ConcurrentBag<string> Deleted { get; } = [];

        public bool DeniesDeletion { get; set; }

        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            var (path, query) = (request.RequestUri!.AbsolutePath, HttpUtility.ParseQueryString(request.RequestUri.Query));
            if (request.Method == HttpMethod.Delete)
            {
                if (DeniesDeletion) return Error(HttpStatusCode.Forbidden, "AuthorizationPermissionMismatch");
                Deleted.Add($"{Uri.UnescapeDataString(path)}@{query["versionid"]}");
                return Task.FromResult(new HttpResponseMessage(HttpStatusCode.Accepted));
            }

            if (path != "/datasets") return Error(HttpStatusCode.NotFound, "ContainerNotFound");
            Assert.Equal("versions", query["include"], ignoreCase: true);
            var (blobs, next) = query["marker"] is null
                ? (Blob("deleted.parquet", "<VersionId>v1</VersionId>") + Blob("from-before-versioning", ""), "page2")
                : (Blob("replaced.json", "<VersionId>v2</VersionId>")
                    + Blob("replaced.json", "<VersionId>v3</VersionId><IsCurrentVersion>true</IsCurrentVersion>"), "");
            var xml = $"<EnumerationResults ServiceEndpoint='x' ContainerName='datasets'><Blobs>{blobs}</Blobs>"
                + $"<NextMarker>{next}</NextMarker></EnumerationResults>";
            return Task.FromResult(new HttpResponseMessage { Content = new StringContent(xml, Encoding.UTF8, "application/xml") });
        }

        private static string Blob(string name, string version) => $"<Blob><Name>d/{name}</Name>{version}{Properties}</Blob>";

        private static Task<HttpResponseMessage> Error(HttpStatusCode status, string code) =>
            Task.FromResult(new HttpResponseMessage(status) { Headers = { { "x-ms-error-code", code } } });
    }
}
