using System.Collections.Concurrent;
using System.Net;
using System.Text.Json;
using System.Text.Json.Serialization;
using Azure;
using Azure.Core;
using Azure.Core.Pipeline;
using Azure.Identity;
using Microsoft.Extensions.Configuration;

namespace Pipeline.Api;

/// <summary>Asks Microsoft Graph which rights an account has now, for work that runs while the account is not signed in.</summary>
/// <param name="clientId">The client id of the app's registration.</param>
/// <param name="graph">Sends requests to Graph, with a token and retries.</param>
/// <param name="time">The clock.</param>
internal sealed class EntraDirectory(Guid clientId, HttpPipeline graph, TimeProvider time)
{
    public const string Setting = "PipelineEntraLookupClientId";

    /// <summary>How long an answer is used.</summary>
    public static readonly TimeSpan CacheDuration = TimeSpan.FromMinutes(5);

    private static readonly Uri s_api = new("https://graph.microsoft.com/v1.0/");
    private static readonly string[] s_accountKinds = ["users", "servicePrincipals"];

    private readonly ConcurrentDictionary<Guid, (EntraAccount? Account, DateTimeOffset ReadAt)> _cache = new();

    /// <summary>Signs in to Graph as the app.</summary>
    public static EntraDirectory Create(Guid id, TimeProvider time)
    {
        var authentication = new BearerTokenAuthenticationPolicy(new DefaultAzureCredential(), $"https://{s_api.Host}/.default");
        return new EntraDirectory(id, HttpPipelineBuilder.Build(ClientOptions.Default, authentication), time);
    }

    /// <exception cref="InvalidOperationException">The setting is not a client id.</exception>
    public static Guid? ReadClientId(IConfiguration configuration)
    {
        var text = configuration[Setting];
        if (string.IsNullOrWhiteSpace(text))
            return null;
        return Guid.TryParse(text, out var id)
            ? id
            : throw new InvalidOperationException($"The setting {Setting} must be the client id of the app's registration, a GUID.");
    }

    /// <summary>An account's rights; null if it was deleted or disabled, or has no role in the app.</summary>
    /// <exception cref="EntraLookupException">Graph gave no answer.</exception>
    public async Task<EntraAccount?> FindAsync(Guid objectId, TimeSpan maxAge, CancellationToken ct)
    {
        var now = time.GetUtcNow();
        if (_cache.TryGetValue(objectId, out var cached) && now - cached.ReadAt < maxAge)
            return cached.Account;
        try
        {
            var account = await ReadAccountAsync(objectId, ct);
            _cache[objectId] = (account, now);
            return account;
        }
        catch (Exception e) when (e is RequestFailedException or AuthenticationFailedException or AggregateException or JsonException)
        {
            throw new EntraLookupException(
                $"The owner could not be looked up in Microsoft Entra: {e.Message} Check the setting {Setting}, "
                + "and that the app's identity has the Graph permission Directory.Read.All.", e);
        }
    }

    private async Task<EntraAccount?> ReadAccountAsync(Guid objectId, CancellationToken ct)
    {
        // Read first: in the wrong tenant, every account would seem to have been deleted.
        var appPath = $"servicePrincipals(appId='{clientId}')";
        var app = await GetAsync<Registration>($"{appPath}?$select=appRoles", ct);
        if (await FindEnabledAccountAsync(objectId, ct) is not { } accountPath)
            return null;

        // Entra gives a group's app roles to its direct members only, while the groups claim includes nested groups.
        var directGroups = await ListAsync<Group>($"{accountPath}/memberOf?$select=id", ct);
        HashSet<Guid> principals = [objectId, .. directGroups.Select(group => group.Id)];
        var assignments = await ListAsync<Assignment>($"{appPath}/appRoleAssignedTo", ct);
        var assigned = assignments.Where(one => principals.Contains(one.PrincipalId)).Select(one => one.AppRoleId).ToHashSet();
        var roles = app.AppRoles.Where(role => assigned.Contains(role.Id))
            .Select(role => ClientPrincipal.RoleOf(role.Value)).OfType<Role>().ToList();
        if (roles.Count == 0)
            return null;

        var groups = await ListAsync<Group>($"{accountPath}/transitiveMemberOf?$select=id", ct);
        return new EntraAccount(roles.MaxBy(AccessSettings.Rank), groups.Select(group => group.Id).ToHashSet());
    }

    // Returns its path in Graph.
    private async Task<string?> FindEnabledAccountAsync(Guid objectId, CancellationToken ct)
    {
        foreach (var path in s_accountKinds.Select(kind => $"{kind}/{objectId}"))
        {
            try
            {
                return (await GetAsync<AccountState>($"{path}?$select=accountEnabled", ct)).AccountEnabled ? path : null;
            }
            catch (RequestFailedException e) when (e.Status == (int)HttpStatusCode.NotFound)
            {
                // It is of the other kind, or was deleted.
            }
        }
        return null;
    }

    private async Task<List<T>> ListAsync<T>(string path, CancellationToken ct)
    {
        var items = new List<T>();
        var next = path;
        while (next is not null)
        {
            var page = await GetAsync<Page<T>>(next, ct);
            items.AddRange(page.Value);
            next = page.NextLink;
        }
        return items;
    }

    private async Task<T> GetAsync<T>(string path, CancellationToken ct)
    {
        using var request = graph.CreateRequest();
        request.Uri.Reset(new Uri(s_api, path));
        using var response = await graph.SendRequestAsync(request, ct);
        if (response.IsError)
            throw new RequestFailedException(response.Status, $"Graph responded with status {response.Status}.");
        return response.Content.ToObjectFromJson<T>(JsonSerializerOptions.Web) ?? throw new JsonException("Graph's response is empty.");
    }

    internal sealed record Page<T>([property: JsonRequired] T[] Value, [property: JsonPropertyName("@odata.nextLink")] string? NextLink);

    internal sealed record Registration([property: JsonRequired] AppRole[] AppRoles);

    internal sealed record AppRole(Guid Id, string Value);

    internal sealed record Assignment(Guid PrincipalId, Guid AppRoleId);

    internal sealed record AccountState([property: JsonRequired] bool AccountEnabled);

    internal sealed record Group(Guid Id);
}

/// <summary>The rights of an account of Microsoft Entra.</summary>
/// <param name="Role">The highest of its app roles.</param>
/// <param name="Groups">The object ids of its groups, including nested ones.</param>
internal sealed record EntraAccount(Role Role, IReadOnlySet<Guid> Groups);

/// <summary>An account's rights are unknown at present.</summary>
internal sealed class EntraLookupException(string message, Exception cause) : Exception(message, cause);
