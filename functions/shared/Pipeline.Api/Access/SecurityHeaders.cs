using Microsoft.AspNetCore.Http;

namespace Pipeline.Api;

/// <summary>What every answer tells browsers about how far to trust it.</summary>
internal static class SecurityHeaders
{
    private const string Nothing = "default-src 'none'; frame-ancestors 'none'; base-uri 'none'; form-action 'none'";

    private const string OwnFiles =
        "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data: blob:; font-src 'self'; connect-src 'self'; " +
        "manifest-src 'self'; frame-ancestors 'none'; base-uri 'none'; form-action 'none'";

    private static readonly string s_version = Client.VersionCheck.Own.ToString();

    /// <summary>For an answer of the API, before it is written: it is data, for nobody to keep, to guess the type of, or to run.</summary>
    public static void Set(HttpResponse response)
    {
        ArgumentNullException.ThrowIfNull(response);
        var headers = response.Headers;
        headers.XContentTypeOptions = "nosniff";
        headers.XFrameOptions = "DENY";
        // App Service authentication rejects a browser's POST that has a session cookie and no referrer.
        headers["Referrer-Policy"] = "same-origin";
        headers["Cross-Origin-Resource-Policy"] = "same-origin";
        headers["Cross-Origin-Opener-Policy"] = "same-origin";
        headers["Permissions-Policy"] = "camera=(), geolocation=(), microphone=(), payment=(), usb=()";
        headers.ContentSecurityPolicy = Nothing;
        headers.CacheControl = "no-store";
        headers[Client.VersionCheck.Header] = s_version;
        // For localhost, it would make browsers refuse plain HTTP on every other port of the machine, too.
        if (response.HttpContext.Request is { IsHttps: true, Host.Host: not "localhost" })
            headers.StrictTransportSecurity = "max-age=31536000; includeSubDomains";
    }

    /// <summary>For a page or one of its files, before it is written: it may load scripts, styles, images and data from the app and
    /// from nowhere else, nothing inline runs, and nobody may frame it.</summary>
    /// <param name="response">The answer.</param>
    /// <param name="cacheControl">How long browsers may keep it; by default they ask each time whether it has changed.</param>
    public static void SetForPage(HttpResponse response, string cacheControl = "no-cache")
    {
        Set(response);
        response.Headers.ContentSecurityPolicy = OwnFiles;
        response.Headers.CacheControl = cacheControl;
    }

    /// <summary>For the script of a worker that runs a grid's modules: it may compile WebAssembly, and may not connect anywhere.</summary>
    internal static void SetForSandbox(HttpResponse response)
    {
        SetForPage(response);
        response.Headers.ContentSecurityPolicy = Nothing + "; script-src 'self' 'wasm-unsafe-eval'";
    }
}
