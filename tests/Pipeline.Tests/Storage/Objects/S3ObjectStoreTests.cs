using System.Collections.Concurrent;
using System.Security.Cryptography;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Configuration;
using Pipeline.S3;
using Pipeline.Storage;
using Pipeline.Tests.Http;

namespace Pipeline.Tests.Storage;

/// <summary>The requests of exports, as a compatible store sees them.</summary>
public sealed class S3ObjectStoreTests
{
    private const int PartBytes = 32 << 20;

    private readonly ConcurrentQueue<string> _requests = [];

    [Theory]
    [InlineData(0, "PUT 0,HEAD")]
    [InlineData(1_000, "PUT 1000,HEAD")]
    [InlineData(PartBytes + 5, "POST,PUT 33554432,PUT 5,POST,HEAD")]
    public async Task Write_OfAnySize_SignsWholeBodies(int length, string expected)
    {
        await using var server = await LoopbackServer.StartAsync(AnswerAsync);

        await Open(server).WriteAsync("lake", "at=08:00/a.csv", new MemoryStream(new byte[length]), WriteCondition.None, default);

        Assert.Equal(expected, string.Join(',', _requests));
    }

    [Theory]
    [InlineData(501, "NotImplemented", "does not implement")]
    [InlineData(400, "ExpiredToken", "lake__sessionToken")]
    [InlineData(400, "AuthorizationHeaderMalformed", "lake__region")]
    [InlineData(400, "EntityTooLarge", "The reason")]
    public async Task Write_ThatTheStoreRejects_NamesTheCauseAndIsNotRetried(int status, string code, string expected)
    {
        await using var server = await LoopbackServer.StartAsync(http => FailAsync(http, status, code));

        var error = await Assert.ThrowsAsync<StorageException>(
            () => Open(server).WriteAsync("lake", "a.csv", new MemoryStream([1]), WriteCondition.None, default));

        Assert.Contains(expected, error.Message, StringComparison.Ordinal);
        Assert.False(error.IsTransient);
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Write_WhosePartIsRejected_AbortsTheUpload()
    {
        await using var server = await LoopbackServer.StartAsync(async http =>
        {
            if (http.Request.Method != "PUT") await AnswerAsync(http);
            else await FailAsync(http, 403, "AccessDenied");
        });

        await Assert.ThrowsAsync<StorageException>(
            () => Open(server).WriteAsync("lake", "a.csv", new MemoryStream(new byte[PartBytes]), WriteCondition.None, default));

        Assert.Equal(["POST", "DELETE"], _requests);
    }

    [Fact]
    public async Task Find_InABucketWhoseRequestersPay_AgreesToPay()
    {
        await using var server = await LoopbackServer.StartAsync(
            http => http.Request.Headers["x-amz-request-payer"] == "requester" ? AnswerAsync(http) : FailAsync(http, 403, "AccessDenied"));

        var error = await Assert.ThrowsAsync<StorageException>(() => Open(server).FindAsync("lake", "a.csv", default));

        Assert.Contains("lake__requesterPays=true", error.Message, StringComparison.Ordinal);
        Assert.NotNull(await Open(server, requesterPays: "true").FindAsync("lake", "a.csv", default));
    }

    private static IObjectStore Open(LoopbackServer server, string? requesterPays = null)
    {
        var settings = new Dictionary<string, string?>
        {
            ["lake:serviceUrl"] = server.Url,
            ["lake:accessKeyId"] = "id",
            ["lake:secretAccessKey"] = "secret",
            ["lake:requesterPays"] = requesterPays,
        };
        return new S3Buckets().Open(new ConfigurationBuilder().AddInMemoryCollection(settings).Build().GetSection("lake"), "lake");
    }

    private static async Task FailAsync(HttpContext http, int status, string code)
    {
        await ReadAsync(http);
        http.Response.StatusCode = status;
        await http.Response.WriteAsync($"<Error><Code>{code}</Code><Message>The reason.</Message></Error>");
    }

    private static async Task<byte[]> ReadAsync(HttpContext http)
    {
        http.Features.Get<IHttpMaxRequestBodySizeFeature>()!.MaxRequestBodySize = null;
        using var body = new MemoryStream();
        await http.Request.Body.CopyToAsync(body);
        return body.ToArray();
    }

    private async Task AnswerAsync(HttpContext http)
    {
        var body = await ReadAsync(http);
        var isSigned = http.Request.Headers["x-amz-content-sha256"] == Convert.ToHexStringLower(SHA256.HashData(body));
        var size = isSigned ? $"{body.Length}" : "in chunks";
        _requests.Enqueue(http.Request.Method == "PUT" ? $"PUT {size}" : http.Request.Method);
        http.Response.Headers.ETag = "\"v1-1\"";
        if (http.Request.Method != "POST") return;
        var result = $"{(http.Request.Query.ContainsKey("uploads") ? "Initiate" : "Complete")}MultipartUploadResult";
        await http.Response.WriteAsync($"<{result}><UploadId>1</UploadId></{result}>");
    }
}
