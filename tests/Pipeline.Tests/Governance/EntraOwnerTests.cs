using System.Net;
using System.Text.Json;
using Azure.Core.Pipeline;
using Azure.Identity;
using Microsoft.Extensions.Time.Testing;
using Pipeline.Jobs;

namespace Pipeline.Tests.Governance;

/// <summary>What an Entra account owns runs only with rights that the account still has, according to a mock of Microsoft Graph.</summary>
public sealed class EntraOwnerTests : IDisposable
{
    private const string App = "servicePrincipals(appId='00000000-0000-0000-0000-000000000001')";
    private const string Account = "00000000-0000-0000-0000-000000000002";
    private const string Team = "00000000-0000-0000-0000-000000000003";
    private const string OperatorRole = "00000000-0000-0000-0000-000000000004";
    private const string ReaderRole = "00000000-0000-0000-0000-000000000005";
    private const string User = $"users/{Account}";

    private readonly Graph _graph = new();
    private readonly FakeTimeProvider _time = new();
    private readonly Owners _owners;
    private readonly Owner _owner;

    public EntraOwnerTests()
    {
        var pipeline = HttpPipelineBuilder.Build(new TokenCredentialOptions { Transport = new HttpClientTransport(_graph) });
        _owners = new Owners(null, null, new EntraDirectory(new Guid(App.Split('\'')[1]), pipeline, _time));
        (string Type, string Value)[] claims = [("name", "reports"), ("oid", Account), ("roles", "Pipeline.Submitter"), ("groups", Team)];
        var header = JsonSerializer.SerializeToUtf8Bytes(new { claims = claims.Select(one => new { typ = one.Type, val = one.Value }) });
        ClientPrincipal.Read(Convert.ToBase64String(header))!.Enter();
        _owner = JsonSerializer.Deserialize<Owner>(JsonSerializer.Serialize(Owner.OfCaller()))!;

        object[] appRoles = [new { id = OperatorRole, value = "Pipeline.Operator" }, new { id = ReaderRole, value = "Pipeline.Reader" }];
        _graph.Resources[App] = new { appRoles };
        _graph.Resources[$"{App}/appRoleAssignedTo"] = new Dictionary<string, object>
        {
            ["value"] = new[] { new { principalId = Account, appRoleId = ReaderRole } },
            ["@odata.nextLink"] = "https://graph.microsoft.com/v1.0/second-page",
        };
        _graph.Resources["second-page"] = Page(new { principalId = Team, appRoleId = OperatorRole });
        AddAccount(User);
    }

    public void Dispose() => _graph.Dispose();

    [Theory]
    [InlineData("users")]
    [InlineData("servicePrincipals")]
    public async Task Account_GainsNoRights_AndPausesOnceItIsDeleted(string kind)
    {
        _graph.Resources.Remove(User);
        AddAccount($"{kind}/{Account}");
        Assert.Equal(_owner.ToCaller(), await RunAsync());

        _graph.Resources.Remove($"{kind}/{Account}");
        Assert.Null(await _owners.FindPauseReasonAsync(_owner, default));
        _time.Advance(EntraDirectory.CacheDuration);
        Assert.Equal("Its owner entra:reports was removed.", await _owners.FindPauseReasonAsync(_owner, default));
    }

    [Fact]
    public async Task Account_ThatIsDisabled_RunsNothingUntilItIsEnabled()
    {
        _graph.Resources[User] = new { accountEnabled = false };
        await Assert.ThrowsAsync<OwnerDeniedException>(RunAsync);

        AddAccount(User);
        Assert.NotNull(await RunAsync());
    }

    [Fact]
    public async Task Account_ThatLeavesAGroup_LosesItsRoleAndItsGrants()
    {
        _graph.Resources[$"{User}/memberOf"] = Page();
        _graph.Resources[$"{User}/transitiveMemberOf"] = Page();
        Assert.Equal("Its owner entra:reports lost the role submitter.", await _owners.FindPauseReasonAsync(_owner, default));

        _graph.Resources["second-page"] = Page(new { principalId = Account, appRoleId = OperatorRole });
        Assert.Empty((await RunAsync())!.ToIdentity().Groups);
    }

    [Fact]
    public async Task Lookup_InTheWrongTenant_NeitherPausesNorRuns()
    {
        _graph.Resources.Clear();

        Assert.Null(await _owners.FindPauseReasonAsync(_owner, default));
        var error = await Assert.ThrowsAsync<EntraLookupException>(RunAsync);
        Assert.Contains(EntraDirectory.Setting, error.Message, StringComparison.Ordinal);
    }

    private static object Page(params object[] value) => new { value };

    private void AddAccount(string path)
    {
        _graph.Resources[path] = new { accountEnabled = true };
        _graph.Resources[$"{path}/memberOf"] = Page(new { id = Team });
        _graph.Resources[$"{path}/transitiveMemberOf"] = Page(new { id = Team }, new { id = Guid.Empty });
    }

    private async Task<Caller?> RunAsync()
    {
        Caller? caller = null;
        await _owners.RunAsAsync(_owner, () => Task.FromResult(caller = Caller.Current), default);
        return caller;
    }

    private sealed class Graph : HttpMessageHandler
    {
        public Dictionary<string, object> Resources { get; } = [];

        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken) =>
            Task.FromResult(Resources.TryGetValue(request.RequestUri!.LocalPath["/v1.0/".Length..], out var resource)
                ? new HttpResponseMessage { Content = JsonContent.Create(resource) }
                : new HttpResponseMessage(HttpStatusCode.NotFound));
    }
}
