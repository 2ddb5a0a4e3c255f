using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;

namespace Pipeline.Api;

/// <summary>Finds out who makes a request.</summary>
internal sealed class Callers
{
    private readonly AccessSettings _settings;
    private readonly KnownKeys _keys;
    private readonly IVolunteerTokens _volunteers;

    public Callers(IConfiguration configuration, AccessSettings settings, KnownKeys keys, IVolunteerTokens volunteers, ILogger<Callers> logger)
    {
        (_settings, _keys, _volunteers) = (settings, keys, volunteers);
        if (AccessSettings.Advice(configuration) is { } advice)
            logger.LogWarning("{Advice}", advice);
    }

    /// <summary>Who it is, or why the request does not say it well enough.</summary>
    /// <param name="http">The request.</param>
    /// <param name="role">The role that it needs.</param>
    /// <param name="hostHasChecked">Whether the Functions host lets only requests with a valid key come as far as this, if it checks them at all.</param>
    /// <param name="avoidsStore">Whether the caller need only be let in, and not be told from others with a valid key.</param>
    public async Task<KeyFinding> FindAsync(HttpContext http, Role role, bool hostHasChecked, bool avoidsStore = false)
    {
        if (role == Role.Volunteer)
            return new KeyFinding(VolunteerToken.Of(http.Request) is { } token && await _volunteers.FindAsync(token, http.RequestAborted) is { } id ? Caller.Volunteer(id) : null, "Send the volunteer's token as Authorization: Bearer TOKEN.");

        var key = KeyOf(http.Request);
        var isValid = hostHasChecked && !_settings.AppSignsIn;
        var byKey = avoidsStore && RoleKeys.Find(_settings, key, isValid) is { } known ? new KeyFinding(known, null)
            : await _keys.FindAsync(key, isValid, http.RequestAborted);
        if (!_settings.EntraIsOn)
            return byKey.Caller is null ? byKey with { Why = byKey.Why ?? Advice(key) } : byKey;
        var header = http.Request.Headers[ClientPrincipal.Header].ToString();
        var user = header.Length == 0 ? null : ClientPrincipal.Read(header);
        if (user is null && !_settings.EntraIsRequired && byKey.Caller is not null)
            return byKey;
        if (user is null)
            return new KeyFinding(null, header.Length > 0
                ? "Your account has no role in this app. Ask for one of the app roles Pipeline.Reader, Pipeline.Analyst, "
                    + "Pipeline.Submitter and Pipeline.Operator in Microsoft Entra."
                : byKey.Why ?? (key is null ? "Sign in with your organisation's Microsoft account, or a key." : Advice(key)),
                byKey.Revoked);
        if (_settings.AppSignsIn && key is null)
            return IsFromElsewhere(http.Request) ? new KeyFinding(null, "This request was sent by a page on another site, not by you.") : new KeyFinding(user, null);
        // Both must let the caller in, and neither gives more than the other.
        return byKey.Caller is { } other ? new KeyFinding(other.Has(user.Role) ? user : user with { Role = other.Role }, null)
            : byKey with { Why = byKey.Why ?? Advice(key) };
    }

    /// <summary>The key that a request shows; null where it shows none.</summary>
    public static string? KeyOf(HttpRequest request)
    {
        var header = request.Headers["x-functions-key"].ToString();
        if (header.Length > 0)
            return header;
        var code = request.Query["code"].LastOrDefault();
        return string.IsNullOrEmpty(code) ? null : code;
    }

    /// <summary>What to do for somebody who is not let in.</summary>
    /// <param name="key">The key that is not accepted; null for none.</param>
    public static string Advice(string? key) => key is null
        ? "Send a key as x-functions-key, and sign in if the app requires it."
        : "Unknown key: it may have been renewed or removed. Ask an operator for a new one.";

    // Browsers send the cookie of a signed-in user along with what other sites' pages ask for; they also say that it is so.
    private static bool IsFromElsewhere(HttpRequest request) =>
        !HttpMethods.IsGet(request.Method) && request.Headers["Sec-Fetch-Site"].ToString() is "cross-site" or "same-site";
}
