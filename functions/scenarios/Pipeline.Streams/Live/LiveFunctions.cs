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
    private static readonly SpecTable s_request = new("A live query over a hub's events as they arrive.");
    private static readonly SpecField<string?> s_query = s_request.Lines("query", "One SELECT from stream('NAME').", required: true);
    private static readonly SpecField<IReadOnlyList<KeyValuePair<string, JsonElement>>> s_parameters = s_request.Values("parameters", "Values for the query's parameters.");
    private static readonly SpecField<string?> s_token = s_request.Text("continuationToken", "From the previous page.", maxLength: 100_000);

    /// <summary>Returns rows from a hub's events: first those of the last minute, then, given the response's <c>continuationToken</c>,
    /// those that have arrived since. Waits a few seconds for new events. A response without a token means the query has reached its
    /// LIMIT.</summary>
    [Function("QueryStream")]
    [RequiresRole(Role.Submitter)]
    [Audited(AuditedAttribute.Read)]
    [Takes(typeof(StreamQueryRequest))]
    [Query("top", "Maximum number of events to read.", 1, 100_000, 1_000)]
    [Answers(200, typeof(JobResult))]
    [MayFail(ProblemTypes.Conflict)]
    public async Task<IActionResult> RunAsync(
        [HttpTrigger(AuthorizationLevel.Function, "post", Route = "api/streams/query")] HttpRequest request,
        CancellationToken cancellationToken)
    {
        var faults = new List<SpecFault>();
        var reader = SpecReader.Open(SpecJson.Parse(await Responses.ReadBodyAsync(request, SpecJson.MaxBytes, cancellationToken)), faults);
        var (sql, parameters, token) = (reader.Read(s_query), reader.Read(s_parameters), reader.Read(s_token));
        reader.End();
        if (faults.Count > 0) throw new SpecException(faults);
        try
        {
            var query = await LiveQuery.ReadAsync(sql!, [.. parameters.Select(p => KeyValuePair.Create(p.Key, SqlParameters.Constant(p.Value) ?? "NULL"))], cancellationToken)
                ?? throw new SpecException("/query", $"The query does not read any events. {LiveQuery.Advice}.");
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
    }
}
