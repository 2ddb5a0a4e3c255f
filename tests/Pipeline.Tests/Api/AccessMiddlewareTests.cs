using System.Net;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Microsoft.Azure.Functions.Worker.Core.FunctionMetadata;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Pipeline.Tests.Hosting;

namespace Pipeline.Tests.Api;

/// <summary>Who is let through to what, over the real host.</summary>
public class AccessMiddlewareTests
{
    [Fact]
    public async Task Request_FunctionThatNamesNoRole_IsRefusedToEverybody()
    {
        await using var app = await StartAsync([]);

        using var answer = await SendAsync(app, "forgot", app.Host.FunctionKey);

        Assert.Equal(HttpStatusCode.Forbidden, answer.StatusCode);
        Assert.Contains("ForgotItsRole", (await ProblemAsync(answer)).Detail, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("reader", "reader", HttpStatusCode.OK)]
    [InlineData("reader", "submitter", HttpStatusCode.Forbidden)]
    [InlineData("reader", "operator", HttpStatusCode.Forbidden)]
    [InlineData("submitter", "reader", HttpStatusCode.OK)]
    [InlineData("submitter", "submitter", HttpStatusCode.OK)]
    [InlineData("submitter", "operator", HttpStatusCode.Forbidden)]
    [InlineData("operator", "reader", HttpStatusCode.OK)]
    [InlineData("operator", "operator", HttpStatusCode.OK)]
    [InlineData("operator", "volunteer", HttpStatusCode.Unauthorized)]
    public async Task Request_KeyWithARole_OpensWhatTheRoleMay(string role, string route, HttpStatusCode expected)
    {
        await using var app = await StartAsync(new() { ["PipelineDefaultRole"] = role });

        using var answer = await SendAsync(app, route, app.Host.FunctionKey);

        Assert.Equal(expected, answer.StatusCode);
        if (expected == HttpStatusCode.Forbidden)
            Assert.Equal(ProblemTypes.Forbidden, (await ProblemAsync(answer)).Type);
    }

    [Fact]
    public async Task Request_KeyWhoseHashIsListed_HasThatRoleAndNotTheDefault()
    {
        const string Key = "a key that somebody made";
        await using var app = await StartAsync(new() { ["PipelineRoleKeys:operator"] = $"{new string('0', 64)},{Hash(Key)}", ["PipelineDefaultRole"] = "reader" });

        // This function's host asks for no key, so that only the hash vouches for it.
        using var listed = await SendAsync(app, "unchecked", Key);
        using var other = await SendAsync(app, "unchecked", app.Host.FunctionKey);
        using var none = await SendAsync(app, "unchecked", null);

        Assert.Equal(HttpStatusCode.OK, listed.StatusCode);
        Assert.Equal(HttpStatusCode.Unauthorized, other.StatusCode);
        Assert.Equal(HttpStatusCode.Unauthorized, none.StatusCode);
        Assert.Equal(ProblemTypes.Unauthenticated, (await ProblemAsync(none)).Type);
    }

    [Theory]
    [InlineData("reader", "reader", HttpStatusCode.OK)]
    [InlineData("reader", "operator", HttpStatusCode.Forbidden)]
    [InlineData("operator", "operator", HttpStatusCode.OK)]
    public async Task Request_KeyThatOnlyTheSettingsKnow_OpensWhatItsRoleMay(string role, string route, HttpStatusCode expected)
    {
        const string Key = "a key that somebody made";
        await using var app = await StartAsync(new() { [$"PipelineRoleKeys:{role}"] = Hash(Key) });

        using var listed = await SendAsync(app, route, Key);
        using var unknown = await SendAsync(app, route, "a key that nobody made");

        Assert.Equal(expected, listed.StatusCode);
        Assert.Equal(HttpStatusCode.Unauthorized, unknown.StatusCode);
    }

    [Theory]
    [InlineData("func-app", null, true)]
    [InlineData("func-app", "operator", false)]
    [InlineData("func-app", "reader", false)]
    [InlineData(null, null, false)] // a host of one's own, which has made all its keys
    public void Settings_KeysWithoutARoleAreOperators_IsToldOnAzureUnlessSomebodyWantsItSo(string? site, string? role, bool isTold)
    {
        var configuration = new ConfigurationBuilder().AddInMemoryCollection([new("WEBSITE_SITE_NAME", site), new("PipelineDefaultRole", role)]).Build();

        Assert.Equal(isTold, AccessSettings.Advice(configuration)?.Contains("set PipelineDefaultRole to reader", StringComparison.Ordinal) == true);
    }

    [Fact]
    public async Task Request_NoDefaultRole_RefusesTheKeyThatIsNotListed()
    {
        await using var app = await StartAsync(new() { ["PipelineDefaultRole"] = "none" });

        using var answer = await SendAsync(app, "reader", app.Host.FunctionKey);

        Assert.Equal(HttpStatusCode.Unauthorized, answer.StatusCode);
    }

    [Theory]
    [InlineData("token-1", HttpStatusCode.OK)]
    [InlineData("token-2", HttpStatusCode.Unauthorized)]
    [InlineData(null, HttpStatusCode.Unauthorized)]
    public async Task Request_VolunteersToken_OpensVolunteersRoutesOnly(string? token, HttpStatusCode expected)
    {
        await using var app = await StartAsync([]);
        using var request = new HttpRequestMessage(HttpMethod.Get, "volunteer");
        using var elsewhere = new HttpRequestMessage(HttpMethod.Get, "unchecked");
        if (token is not null)
        {
            request.Headers.Authorization = new("Bearer", token);
            elsewhere.Headers.Authorization = new("Bearer", token);
        }

        using var answer = await app.Client.SendAsync(request);
        using var refused = await app.Client.SendAsync(elsewhere);

        Assert.Equal(expected, answer.StatusCode);
        if (expected == HttpStatusCode.OK)
            Assert.Equal("v1", await answer.Content.ReadAsStringAsync());
        Assert.Equal(HttpStatusCode.Unauthorized, refused.StatusCode);
    }

    [Theory]
    [InlineData("Pipeline.Operator", "operator", HttpStatusCode.OK)]
    [InlineData("Pipeline.Reader", "reader", HttpStatusCode.OK)]
    [InlineData("Pipeline.Reader", "operator", HttpStatusCode.Forbidden)]
    [InlineData("Somebody.Else", "reader", HttpStatusCode.Unauthorized)]
    [InlineData(null, "reader", HttpStatusCode.Unauthorized)]
    public async Task Request_SignedInUser_NeedsKeyAndAppRole(string? appRole, string route, HttpStatusCode expected)
    {
        await using var app = await StartAsync(new() { ["WEBSITE_AUTH_ENABLED"] = "True" });
        using var request = Request(route, app.Host.FunctionKey, appRole);

        using var answer = await app.Client.SendAsync(request);

        Assert.Equal(expected, answer.StatusCode);
    }

    [Theory]
    [InlineData("Pipeline.Reader", HttpStatusCode.OK, HttpStatusCode.Forbidden, HttpStatusCode.Forbidden)]
    [InlineData("Pipeline.Submitter", HttpStatusCode.OK, HttpStatusCode.OK, HttpStatusCode.Forbidden)]
    [InlineData("Pipeline.Operator", HttpStatusCode.OK, HttpStatusCode.OK, HttpStatusCode.OK)]
    [InlineData("Somebody.Else", HttpStatusCode.Unauthorized, HttpStatusCode.Unauthorized, HttpStatusCode.Unauthorized)]
    [InlineData(null, HttpStatusCode.Unauthorized, HttpStatusCode.Unauthorized, HttpStatusCode.Unauthorized)]
    public async Task Request_WhereTheAppSignsIn_AnAccountNeedsNoKey(string? appRole, HttpStatusCode reader, HttpStatusCode submitter, HttpStatusCode @operator)
    {
        await using var app = await StartAsync(new() { ["WEBSITE_AUTH_ENABLED"] = "True", ["PipelineSignIn"] = "app" });

        foreach (var (route, expected) in new[] { ("reader", reader), ("submitter", submitter), ("operator", @operator), ("volunteer", HttpStatusCode.Unauthorized), ("open", HttpStatusCode.OK) })
        {
            using var request = Request(route, null, appRole);
            using var answer = await app.Client.SendAsync(request);

            Assert.Equal((route, expected), (route, answer.StatusCode));
            // The dashboard offers the platform's sign-in then.
            Assert.Equal(expected == HttpStatusCode.Unauthorized && route != "volunteer", answer.Headers.WwwAuthenticate.Any(way => way.Scheme == "Bearer"));
        }
        using var withKey = await SendAsync(app, "operator", app.Host.FunctionKey);
        Assert.Equal(HttpStatusCode.OK, withKey.StatusCode);
    }

    [Theory]
    [InlineData("cross-site", HttpStatusCode.Unauthorized)]
    [InlineData("same-site", HttpStatusCode.Unauthorized)]
    [InlineData("same-origin", HttpStatusCode.OK)]
    [InlineData(null, HttpStatusCode.OK)] // no browser
    public async Task Request_OfAnotherSitesPage_DoesNotCountAsTheUsers(string? site, HttpStatusCode expected)
    {
        await using var app = await StartAsync(new() { ["WEBSITE_AUTH_ENABLED"] = "True", ["PipelineSignIn"] = "app" });
        using var request = Request("change", null, "Pipeline.Operator");
        request.Method = HttpMethod.Post;
        if (site is not null)
            request.Headers.Add("Sec-Fetch-Site", site);

        using var answer = await app.Client.SendAsync(request);

        Assert.Equal(expected, answer.StatusCode);
    }

    [Theory]
    [InlineData("app", "Anonymous", "Anonymous", "Admin")]
    [InlineData("host", "Function", "Anonymous", "Admin")]
    public void Functions_WhereTheAppSignsIn_HaveTheHostAskForNoFunctionKey(string signIn, params string[] expected)
    {
        var settings = AccessSettings.Read(new ConfigurationBuilder().AddInMemoryCollection([new("PipelineSignIn", signIn)]).Build());
        var functions = new[] { "Function", "Anonymous", "Admin" }.Select(IFunctionMetadata (level) => new DefaultFunctionMetadata { RawBindings = [$$"""{"type":"httpTrigger","authLevel":"{{level}}"}""", """{"type":"http"}"""] }).ToList();

        new OwnSignIn(settings).Transform(functions);

        Assert.Equal(expected, functions.Select(function => JsonElement.Parse(function.RawBindings![0]).GetProperty("authLevel").GetString()));
    }

    [Fact]
    public async Task Request_SignedInUserWithALesserKey_HasTheLesserRole()
    {
        await using var app = await StartAsync(new() { ["WEBSITE_AUTH_ENABLED"] = "True", ["PipelineDefaultRole"] = "reader" });
        using var request = Request("operator", app.Host.FunctionKey, "Pipeline.Operator");

        using var answer = await app.Client.SendAsync(request);

        Assert.Equal(HttpStatusCode.Forbidden, answer.StatusCode);
    }

    [Fact]
    public async Task Request_UserHeaderThatThePlatformDoesNotVouchFor_CountsForNothing()
    {
        await using var app = await StartAsync(new() { ["PipelineDefaultRole"] = "reader" });
        using var request = Request("operator", app.Host.FunctionKey, "Pipeline.Operator");

        using var answer = await app.Client.SendAsync(request);

        Assert.Equal(HttpStatusCode.Forbidden, answer.StatusCode);
    }

    [Fact]
    public async Task Request_UserIsNotRequired_TheKeyAloneOpens()
    {
        await using var app = await StartAsync(new() { ["WEBSITE_AUTH_ENABLED"] = "True", ["PipelineEntraRequired"] = "false" });

        using var answer = await SendAsync(app, "operator", app.Host.FunctionKey);

        Assert.Equal(HttpStatusCode.OK, answer.StatusCode);
    }

    private static Task<TestHost> StartAsync(Dictionary<string, string?> settings) => TestHost.StartAsync(
        [typeof(AccessSamples)],
        (builder, configuration) =>
        {
            builder.Services.AddSingleton<IVolunteerTokens, OneVolunteer>();
            builder.UseAccess(configuration);
        },
        """{"version":"2.0","extensions":{"http":{"routePrefix":""}}}""",
        options: options => options with { Settings = settings });

    private static HttpRequestMessage Request(string route, string? key, string? appRole)
    {
        var request = new HttpRequestMessage(HttpMethod.Get, route);
        if (key is not null)
            request.Headers.Add("x-functions-key", key);
        if (appRole is not null)
        {
            var principal = new { auth_typ = "aad", claims = new[] { new { typ = "name", val = "Ada" }, new { typ = "roles", val = appRole } }, name_typ = "name", role_typ = "roles" };
            request.Headers.Add("X-MS-CLIENT-PRINCIPAL", Convert.ToBase64String(JsonSerializer.SerializeToUtf8Bytes(principal)));
        }
        return request;
    }

    private static async Task<HttpResponseMessage> SendAsync(TestHost app, string route, string? key)
    {
        using var request = Request(route, key, null);
        return await app.Client.SendAsync(request);
    }

    private static async Task<Problem> ProblemAsync(HttpResponseMessage answer)
    {
        Assert.Equal("application/problem+json", answer.Content.Headers.ContentType?.MediaType);
        return (await answer.Content.ReadFromJsonAsync<Problem>(Responses.Json))!;
    }

    private static string Hash(string key) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(key)));

    private sealed class OneVolunteer : IVolunteerTokens
    {
        public Task<string?> FindAsync(string token, CancellationToken cancellationToken) => Task.FromResult(token == "token-1" ? "v1" : null);
    }
}
