using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Azure.Functions.Worker;
using Pipeline.Jobs;
using Pipeline.Sql;

namespace Pipeline.Streams;

/// <summary>Live events over HTTP.</summary>
public sealed class LiveFunctions(LiveQueries queries)
{
    private static readonly SpecTable s_request = new("A query over the events of a hub as they come.");
    private static readonly SpecField<string?> s_query = s_request.Lines("query", "One SELECT from stream('NAME').", required: true);
    private static readonly SpecField<IReadOnlyList<KeyValuePair<string, JsonElement>>> s_parameters = s_request.Values("parameters", "Values for the query's parameters.");
    private static readonly SpecField<string?> s_token = s_request.Text("continuationToken", "That of the page before.", maxLength: 100_000);

    /// <summary>Gives rows of the events of a hub: first of those that came in the last minute, and with the answer's <c>continuationToken</c> of those that
    /// came since. It waits some seconds for them. Without a token, the query has reached its LIMIT.</summary>
    [Function("QueryStream")]
    [RequiresRole(Role.Submitter)]
    [Audited(AuditedAttribute.Read)]
    [Takes(typeof(StreamQueryRequest))]
    [Query("top", "Maximum number of events to read.", 1, 100_000, 1_000)]
    [Answers(200, typeof(JobResult))]
    [MayFail(ProblemTypes.Conflict)]
    public Task<IActionResult> RunAsync(
        [HttpTrigger(AuthorizationLevel.Function, "post", Route = "api/streams/query")] HttpRequest request,
        CancellationToken cancellationToken) => Responses.GuardAsync(async () =>
    {
        var faults = new List<SpecFault>();
        var reader = SpecReader.Open(SpecJson.Parse(await Responses.ReadBodyAsync(request, SpecJson.MaxBytes, cancellationToken)), faults);
        var (sql, parameters, token) = (reader.Read(s_query), reader.Read(s_parameters), reader.Read(s_token));
        reader.End();
        if (faults.Count > 0) throw new SpecException(faults);
        try
        {
            var query = await LiveQuery.ReadAsync(sql!, [.. parameters.Select(p => KeyValuePair.Create(p.Key, SqlParameters.Constant(p.Value) ?? "NULL"))], cancellationToken)
                ?? throw new SpecException("/query", $"The query reads no events. {LiveQuery.Advice}.");
            return Responses.Ok(await queries.ReadAsync(query, token, Responses.Top(request.Query, 1_000, 100_000), cancellationToken));
        }
        catch (SqlException e)
        {
            throw new SpecException("/query", e.Message);
        }
        catch (EventHubException e)
        {
            throw new ConflictException(e.Message);
        }
    });
}
