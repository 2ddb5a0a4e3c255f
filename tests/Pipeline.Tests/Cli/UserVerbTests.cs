using Azure.Core;
using Azure.Identity;
using Pipeline.Tests.Api;

namespace Pipeline.Tests.Cli;

/// <summary>Users from the command line, and the command line's own sign-in.</summary>
public sealed class UserVerbTests(WholeApp app) : IClassFixture<WholeApp>
{
    [Fact]
    public async Task Users_FromTheFirstKeyToTheLast_AreInTheAuditLogByName()
    {
        var added = await RunAsync(app.Host.FunctionKey, "users", "add", "anna", "--role", "operator", "--expires", "90d");
        var key = added.Out.Trim();
        Assert.Matches("^[0-9A-Za-z]{43}$", key);

        Assert.Contains("anna,operator,", (await RunAsync(key, "users", "--output", "csv")).Out, StringComparison.Ordinal);
        Assert.Equal(8, (await RunAsync(key, "users", "add", "Anna")).ExitCode);
        Assert.Equal(3, (await RunAsync(key, "users", "add", "ben", "--role", "chef")).ExitCode);
        Assert.Equal(5, (await RunAsync(key, "users", "renew", "ben")).ExitCode);
        var renewed = (await RunAsync(key, "users", "renew", "anna", "--grace", "0s")).Out.Trim();
        var refused = await RunAsync(key, "jobs");
        Assert.Equal(6, refused.ExitCode);
        Assert.Contains("This key for anna expired", refused.Error, StringComparison.Ordinal);
        Assert.Equal(0, (await RunAsync(renewed, "users", "role", "anna", "reader")).ExitCode);
        Assert.Equal(6, (await RunAsync(renewed, "users", "remove", "anna")).ExitCode);
        Assert.Equal(0, (await RunAsync(app.Host.FunctionKey, "users", "remove", "anna")).ExitCode);

        var audit = (await RunAsync(app.Host.FunctionKey, "audit", "--output", "csv")).Out;
        Assert.Matches("user:anna,.*,sign-in,.*,as operator", audit);
        Assert.Matches("user:anna,.*,change,.*,users/anna,PUT /api/users/anna", audit);
    }

    [Fact]
    public async Task Request_WithoutAKey_IsSignedInWithTheAccountOfThisMachine()
    {
        await using var azure = (await FakeApp.StartAsync()).On("GET /api/users", """{"users":[]}""");
        var account = new Account();

        var signedIn = await RunAsync(azure, account, "users");
        var withKey = await RunAsync(azure, account, "users", "--key", "k");
        var signedOut = await RunAsync(azure, new Account(isSignedIn: false), "users");

        Assert.True(signedIn.ExitCode == 0 && withKey.ExitCode == 0, signedIn.Error + withKey.Error);
        Assert.Equal(["Bearer token-for-app-id/.default", null], azure.Requests.Select(request => request.Authorization));
        Assert.Equal(6, signedOut.ExitCode);
        Assert.Contains("az login", signedOut.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("text/html", "rejected before it reached the app")]
    [InlineData("application/problem+json", "does not know that Microsoft Entra sign-in is enabled")]
    public async Task Doctor_AccountThatIsRejected_SaysByWhom(string contentType, string detail)
    {
        await using var azure = (await FakeApp.StartAsync()).On("GET /api/jobs?top=1", "{}", 401, contentType);

        var run = await RunAsync(azure, new Account(), "doctor");

        Assert.Equal(9, run.ExitCode);
        Assert.Contains(detail, run.Out, StringComparison.Ordinal);
    }

    private static Task<CliRun> RunAsync(FakeApp azure, Account account, params string[] args) => CliRun.OfAsync(
        environment => environment with { Account = () => account, Variable = name => name == "PIPELINE_ENTRA_CLIENT_ID" ? "app-id" : name == "PIPELINE_URL" ? azure.Url : null }, args);

    private Task<CliRun> RunAsync(string key, params string[] args) => CliRun.OfAsync([.. args, "--url", app.Host.BaseAddress.ToString(), "--key", key]);

    private sealed class Account(bool isSignedIn = true) : TokenCredential
    {
        public override AccessToken GetToken(TokenRequestContext requestContext, CancellationToken cancellationToken) => isSignedIn
            ? new($"token-for-{requestContext.Scopes.Single()}", DateTimeOffset.MaxValue)
            : throw new CredentialUnavailableException("Nobody is signed in.");

        public override ValueTask<AccessToken> GetTokenAsync(TokenRequestContext requestContext, CancellationToken cancellationToken) => new(GetToken(requestContext, cancellationToken));
    }
}
