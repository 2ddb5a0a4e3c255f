using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Azure.Functions.Worker;
using Microsoft.DurableTask.Client;
using Microsoft.Extensions.DependencyInjection;

namespace Pipeline.Jobs;

/// <summary>The HTTP API of the pools of runners.</summary>
public sealed class PoolFunctions(IServiceProvider services)
{
    private const string Route = "api/pools/{name}";
    private const int MaxBodyBytes = 1 << 20;
    private const int MaxLabels = 20;
    private const int MaxUsers = 1_000;
    private const int DefaultLeaseSeconds = 60;

    private readonly PoolStore _pools = services.GetRequiredService<PoolStore>();
    private readonly PoolRules _rules = services.GetRequiredService<PoolRules>();
    private readonly RunnerPresence _presence = services.GetRequiredService<RunnerPresence>();
    private readonly OfferQueues _queues = services.GetRequiredService<OfferQueues>();

    /// <summary>Lists the pools with their runners and waiting tasks.</summary>
    [Function("ListPools")]
    [RequiresRole(Role.Reader)]
    [Answers(200, typeof(IReadOnlyList<PoolView>))]
    public async Task<IActionResult> ListAsync(
        [HttpTrigger(AuthorizationLevel.Function, "get", Route = "api/pools")] HttpRequest request, CancellationToken cancellationToken) =>
        Responses.Ok(await services.GetRequiredService<PoolViewer>().ListAsync(cancellationToken));

    /// <summary>Adds a pool, and returns the token for its runners.</summary>
    [Function("AddPool")]
    [DefersAudit]
    [RequiresRole(Role.Operator)]
    [Takes(typeof(PoolRequest))]
    [Answers(201, typeof(PoolToken))]
    [MayFail(ProblemTypes.InvalidRequest, ProblemTypes.Conflict, ProblemTypes.StorageFull)]
    public async Task<IActionResult> AddAsync(
        [HttpTrigger(AuthorizationLevel.Function, "post", Route = Route)] HttpRequest request,
        string name,
        CancellationToken cancellationToken)
    {
        if (!RunnerFiles.IsName(name) || name.Any(char.IsAsciiLetterUpper))
            throw Invalid($"A pool's name has 1 to {RunnerFiles.MaxNameLength} lower-case letters, digits, '.', '-' or '_'.");
        var (token, hash) = PoolStore.CreateToken();
        var pool = (await ReadChangeAsync(request, cancellationToken))(new RunnerPool(name, [], null, [], DefaultLeaseSeconds, hash));
        await _pools.ChangeAsync(name, stored => stored is null || stored.TokenHash == hash ? pool : throw new ConflictException(
            $"There is a pool '{name}' already. Change it with 'pools update', or get a new token with 'pools rotate'."),
            cancellationToken);
        return Responses.Ok(new PoolToken(name, token), StatusCodes.Status201Created);
    }

    /// <summary>Changes the labels, the region, the users or the lease of a pool. Its token stays.</summary>
    [Function("UpdatePool")]
    [DefersAudit]
    [RequiresRole(Role.Operator)]
    [Takes(typeof(PoolRequest))]
    [Answers(204)]
    [MayFail(ProblemTypes.InvalidRequest, ProblemTypes.StorageFull)]
    public async Task<IActionResult> UpdateAsync(
        [HttpTrigger(AuthorizationLevel.Function, "put", Route = Route)] HttpRequest request,
        string name,
        CancellationToken cancellationToken)
    {
        var change = await ReadChangeAsync(request, cancellationToken);
        await _pools.ChangeAsync(name, stored => change(stored ?? throw Unknown(name)), cancellationToken);
        return new NoContentResult();
    }

    /// <summary>Replaces the token of a pool. Its runners and their leases end at once.</summary>
    [Function("RotatePoolToken")]
    [RequiresRole(Role.Operator)]
    [Answers(200, typeof(PoolToken))]
    [MayFail(ProblemTypes.StorageFull)]
    public async Task<IActionResult> RotateAsync(
        [HttpTrigger(AuthorizationLevel.Function, "post", Route = Route + "/rotate")] HttpRequest request,
        string name,
        [DurableClient] DurableTaskClient client,
        CancellationToken cancellationToken)
    {
        var (token, hash) = PoolStore.CreateToken();
        await _pools.ChangeAsync(name, stored => (stored ?? throw Unknown(name)) with { TokenHash = hash }, cancellationToken);
        await _presence.DeleteAllAsync(name, cancellationToken);
        await services.GetRequiredService<TaskLeases>().RevokeAsync(client, name, hash, cancellationToken);
        return Responses.Ok(new PoolToken(name, token));
    }

    /// <summary>Removes a pool. Its runners and their leases end at once.</summary>
    [Function("RemovePool")]
    [RequiresRole(Role.Operator)]
    [Answers(204)]
    [MayFail(ProblemTypes.StorageFull)]
    public async Task<IActionResult> RemoveAsync(
        [HttpTrigger(AuthorizationLevel.Function, "delete", Route = Route)] HttpRequest request,
        string name,
        [DurableClient] DurableTaskClient client,
        CancellationToken cancellationToken)
    {
        await _pools.ChangeAsync(name, stored => stored is null ? throw Unknown(name) : null, cancellationToken);
        await _presence.DeleteAllAsync(name, cancellationToken);
        await services.GetRequiredService<TaskLeases>().RevokeAsync(client, name, null, cancellationToken);
        await _queues.DeleteAllAsync(name, cancellationToken);
        return new NoContentResult();
    }

    private static SpecException Invalid(string message) => new("", message, ProblemTypes.InvalidRequest);

    private static NotFoundException Unknown(string name) => new("pool", name, "/api/pools");

    private static bool IsLabel(string label) =>
        label is { Length: > 0 and <= 63 } and not ['@', ..] && !label.Any(c => c == ',' || char.IsWhiteSpace(c) || char.IsControl(c));

    private async Task<Func<RunnerPool, RunnerPool>> ReadChangeAsync(HttpRequest request, CancellationToken ct)
    {
        var errors = new List<SpecFault>();
        var reader = SpecReader.Open(SpecJson.Parse(await Responses.ReadBodyAsync(request, MaxBodyBytes, ct), MaxBodyBytes), errors);
        var labels = reader.Texts("labels", MaxLabels);
        var written = reader.Texts("users", MaxUsers);
        var region = reader.Text("region", maxLength: 100);
        var lease = reader.Time("lease", TimeSpan.FromSeconds(5), TimeSpan.FromHours(1));
        foreach (var (index, _) in labels.Index().Where(label => !IsLabel(label.Item)))
            reader.Fault("labels", index, "A label has 1 to 63 characters without spaces or commas, and cannot start with '@'.");
        reader.End();
        if (errors.Count > 0)
            throw new SpecException(errors);

        region = region is null ? null : _rules.NormalizeRegion(region);
        var users = await Concurrent.SelectAsync(written, user => _rules.ResolveUserAsync(user, ct), ct);
        request.HttpContext.Features.Set(
            new AuditNote($"labels [{string.Join(", ", labels)}], region [{region}], users [{string.Join(", ", users)}]"));
        return pool =>
        {
            var changed = pool with
            {
                Labels = reader.Has("labels") ? [.. labels.Distinct(StringComparer.OrdinalIgnoreCase)] : pool.Labels,
                Region = region ?? pool.Region,
                Users = reader.Has("users") ? [.. users.Distinct()] : pool.Users,
                LeaseSeconds = (int?)lease?.TotalSeconds ?? pool.LeaseSeconds,
            };
            return changed.Labels.Count > 0 ? changed : throw Invalid("A pool needs a label, such as gpu, which jobs then require.");
        };
    }
}
