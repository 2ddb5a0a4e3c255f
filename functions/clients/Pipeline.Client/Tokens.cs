using System.Net.Http.Headers;
using Azure.Core;

namespace Pipeline.Client;

/// <summary>Sends a token of Microsoft Entra ID with each request, and keeps it as long as it is valid: the Azure CLI takes a second for each.</summary>
internal class Tokens(TokenCredential credential, string scope, TimeProvider? time = null) : DelegatingHandler
{
    private static readonly TimeSpan Reserve = TimeSpan.FromMinutes(5);

    private readonly SemaphoreSlim _gate = new(1);
    private AccessToken _token;

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        request.Headers.Authorization = new AuthenticationHeaderValue("Bearer", await GetAsync(cancellationToken).ConfigureAwait(false));
        return await base.SendAsync(request, cancellationToken).ConfigureAwait(false);
    }

    protected override void Dispose(bool disposing)
    {
        _gate.Dispose();
        base.Dispose(disposing);
    }

    private async Task<string> GetAsync(CancellationToken cancellationToken)
    {
        await _gate.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            if (_token.ExpiresOn < (time ?? TimeProvider.System).GetUtcNow() + Reserve)
                _token = await credential.GetTokenAsync(new TokenRequestContext([scope]), cancellationToken).ConfigureAwait(false);
            return _token.Token;
        }
        finally
        {
            _gate.Release();
        }
    }
}
