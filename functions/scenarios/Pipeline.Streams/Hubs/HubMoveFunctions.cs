using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Azure.Functions.Worker;
using Microsoft.Extensions.DependencyInjection;
using Pipeline.Jobs;

namespace Pipeline.Streams;

/// <summary>Recovers a cluster whose event hubs are lost.</summary>
public sealed class HubMoveFunctions(StreamService streams, IServiceProvider services)
{
    /// <summary>Starts empty event hubs on a member, and resumes the streams there with their state.</summary>
    [Function("MoveHubs")]
    [RequiresRole(Role.Operator)]
    [Answers(200, typeof(HubMove))]
    [MayFail(ProblemTypes.Conflict)]
    public async Task<IActionResult> MoveAsync(
        [HttpTrigger(AuthorizationLevel.Function, "post", Route = "api/cluster/members/{name}/move-hubs")] HttpRequest request,
        string name,
        CancellationToken cancellationToken)
    {
        var cluster = services.GetService<IClusterDirectory>() ?? throw new ConflictException("This app is not a cluster.");
        await cluster.MoveHubsAsync(name, cancellationToken);
        var resumed = new List<ResumedStream>();
        foreach (var stream in (await streams.ListAsync(cancellationToken)).Streams)
        {
            if (await streams.FollowHubsAsync(stream.Name, cancellationToken) is { } one)
                resumed.Add(one);
        }

        return Responses.Ok(new HubMove(name, resumed));
    }
}

/// <summary>The result of moving a cluster's event hubs.</summary>
/// <param name="Member">The member that hosts them now.</param>
/// <param name="Streams">The streams that continue in the new hubs.</param>
internal sealed record HubMove(string Member, IReadOnlyList<ResumedStream> Streams);

/// <summary>A stream that continues in new hubs, and what it may have lost with the old ones.</summary>
/// <param name="Name">The stream.</param>
/// <param name="Partitions">How far it had read the old hubs. Later events are lost.</param>
/// <param name="LostShuffleMessages">The messages of its shuffle that were in flight. Each may have held rows of earlier events.</param>
internal sealed record ResumedStream(string Name, IReadOnlyList<LastRead> Partitions, long LostShuffleMessages);

/// <summary>The last event that a stream has processed of a partition.</summary>
/// <param name="Hub">The hub.</param>
/// <param name="Partition">Its partition.</param>
/// <param name="SequenceNumber">The event's sequence number.</param>
/// <param name="EnqueuedAt">When the hub received it.</param>
internal sealed record LastRead(string Hub, int Partition, long SequenceNumber, DateTimeOffset EnqueuedAt);
