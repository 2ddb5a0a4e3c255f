using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace Pipeline.Embedded.Http;

/// <summary>
/// Opens the dashboard without a question: the app prints an address with a token, which a browser exchanges for the function key.
/// A token is good for one exchange, so that none is worth anything in a browser's history.
/// </summary>
internal sealed class SignIn(HostKeys keys)
{
    private string _token = HostKeys.NewKey();

    /// <summary>What the address ends with. Browsers send this part of an address to nobody; the page reads it.</summary>
    public string Fragment => $"#token={_token}";

    /// <summary>Somebody has signed in, and the next one needs another address.</summary>
    public event Action? Used;

    /// <summary>Maps the route of the exchange.</summary>
    public void Map(IEndpointRouteBuilder routes) => routes.MapPost("/signin", ExchangeAsync);

    private async Task ExchangeAsync(HttpContext http)
    {
        var token = _token;
        var given = new char[token.Length + 1];
        using var reader = new StreamReader(http.Request.Body);
        var length = await reader.ReadBlockAsync(given, http.RequestAborted);
        if (!HostKeys.Equal(new string(given, 0, length), token) || Interlocked.CompareExchange(ref _token, HostKeys.NewKey(), token) != token)
        {
            http.Response.StatusCode = StatusCodes.Status403Forbidden;
            return;
        }

        await http.Response.WriteAsync(keys.Function, http.RequestAborted);
        Used?.Invoke();
    }
}
