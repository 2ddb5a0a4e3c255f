using System.Net;
using System.Net.Http.Headers;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Azure.Core;

namespace Pipeline.Client;

/// <summary>A client for the HTTP API of a Pipeline app. One instance can be used for any number of concurrent calls.</summary>
/// <remarks>Failures throw <see cref="PipelineException"/>. Calls that are safe to repeat are retried while the app is briefly
/// unavailable.</remarks>
public partial class PipelineClient : IDisposable
{
    // Enough for the slowest answer of a healthy app (a plan over many footers); files have no limit.
    private static readonly TimeSpan AnswerWithin = TimeSpan.FromMinutes(5);

    // The Functions host buffers a body that declares its length, at four times that size. It streams a chunked one.
    private const int MaxDeclaredBytes = 1 << 20;

    private readonly HttpClient _http;
    private readonly IClientFaults _faults;

    /// <summary>Creates a client that authenticates with a key.</summary>
    /// <param name="address">The app's URL, for example <c>https://NAME.azurewebsites.net</c>.</param>
    /// <param name="key">A function key, whose role determines what is allowed. Null for an app that allows anonymous access.</param>
    public PipelineClient(Uri address, string? key)
        : this(CreateHttp(address, key, new Retries()), PipelineFaults.Instance)
    {
    }

    /// <summary>Creates a client that authenticates to an app on Azure with a Microsoft Entra ID account.</summary>
    /// <param name="address">The app's URL.</param>
    /// <param name="credential">The credential, for example <c>new DefaultAzureCredential()</c>.</param>
    /// <param name="scope">The token scope: <c>api://CLIENT-ID/.default</c>, using the client id of App Service authentication.</param>
    /// <param name="key">A function key, if the app also requires one.</param>
    public PipelineClient(Uri address, TokenCredential credential, string scope, string? key = null)
        : this(CreateHttp(address, key, new Retries { InnerHandler = new Tokens(credential, scope) }), PipelineFaults.Instance)
    {
    }

    /// <summary>Creates a client that uses an existing HTTP client.</summary>
    /// <param name="http">An HTTP client that sends the key, and whose base address is the app's URL with a trailing slash.</param>
    public PipelineClient(HttpClient http)
        : this(http, PipelineFaults.Instance)
    {
    }

    internal PipelineClient(HttpClient http, IClientFaults faults)
    {
        ArgumentNullException.ThrowIfNull(http);
        (_http, _faults) = (http, faults);
    }

    /// <summary>The app's URL.</summary>
    public Uri Address => _http.BaseAddress!;

    /// <summary>The way to the app at <paramref name="address"/>, without a time limit.</summary>
    internal static HttpClient CreateHttp(Uri address, string? key, DelegatingHandler? handler = null)
    {
        ArgumentNullException.ThrowIfNull(address);
        var check = new VersionCheck(AppHttp.BaseOf(address));
        if (handler is not null) check.InnerHandler = handler;
        var http = AppHttp.Create(address, inner => inner.AutomaticDecompression = DecompressionMethods.All, check);
        if (!string.IsNullOrEmpty(key))
            http.DefaultRequestHeaders.Add("x-functions-key", key);
        return http;
    }

    /// <summary>Releases the connections.</summary>
    public void Dispose()
    {
        Dispose(true);
        GC.SuppressFinalize(this);
    }

    /// <summary>Releases the connections.</summary>
    protected virtual void Dispose(bool disposing)
    {
        if (disposing)
            _http.Dispose();
    }

    // "." and ".." would be folded into the path before the app sees them.
    private protected string Segment(string text, string what) => text is not ("" or "." or "..") ? Uri.EscapeDataString(text) : throw _faults.Invalid($"'{text}' is not a {what}.");

    private protected static HttpContent Json(ReadOnlyMemory<byte> text) => new ReadOnlyMemoryContent(text) { Headers = { ContentType = new MediaTypeHeaderValue("application/json") } };

    private protected Task SendAsync(HttpMethod method, string path, HttpContent? body, CancellationToken cancellationToken) =>
        ExchangeAsync(method, path, body, (_, _) => Task.FromResult(true), cancellationToken);

    private protected Task<T> SendAsync<T>(HttpMethod method, string path, HttpContent? body, JsonTypeInfo<T> type, CancellationToken cancellationToken) =>
        ExchangeAsync(method, path, body, (response, token) => ReadAsync(response, type, token), cancellationToken);

    private protected async Task<T> ExchangeAsync<T>(
        HttpMethod method, string path, HttpContent? body, Func<HttpResponseMessage, CancellationToken, Task<T>> read,
        CancellationToken cancellationToken, bool prefersAsync = false)
    {
        var isFile = body is not (null or ReadOnlyMemoryContent);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        if (!isFile)
            limit.CancelAfter(AnswerWithin);
        using var request = new HttpRequestMessage(method, path) { Content = body };
        request.Headers.Accept.ParseAdd("application/json");
        if (prefersAsync)
            request.Headers.Add("Prefer", "respond-async");
        // An app that refuses a file says so before its bytes are sent.
        request.Headers.ExpectContinue = isFile;
        if (body?.Headers.ContentLength > MaxDeclaredBytes) request.Headers.TransferEncodingChunked = true;
        try
        {
            using var response = await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, limit.Token).ConfigureAwait(false);
            if (!response.IsSuccessStatusCode)
                throw await _faults.ReadAsync(response, Address, limit.Token).ConfigureAwait(false);
            return await read(response, limit.Token).ConfigureAwait(false);
        }
        catch (Exception e) when (e is HttpRequestException or HttpIOException)
        {
            throw _faults.Unreachable(Address, e);
        }
        catch (OperationCanceledException e) when (!cancellationToken.IsCancellationRequested)
        {
            throw _faults.Late(Address, AnswerWithin, e);
        }
    }

    private async Task<T> ReadAsync<T>(HttpResponseMessage response, JsonTypeInfo<T> type, CancellationToken cancellationToken)
    {
        try
        {
            var stream = await response.Content.ReadAsStreamAsync(cancellationToken).ConfigureAwait(false);
            await using var _ = stream.ConfigureAwait(false);
            return await JsonSerializer.DeserializeAsync(stream, type, cancellationToken).ConfigureAwait(false) ?? throw new JsonException("Null response.");
        }
        catch (JsonException e)
        {
            throw _faults.NotPipeline(Address, response, e);
        }
    }
}
