using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Pipeline.Storage;

namespace Pipeline.Migrations;

/// <summary>In version 1.4, only the end of a job's id showed that it ran in a transaction, which makes the job private.</summary>
internal sealed partial class TransactionJobs : IMigration
{
    private const string Container = "jobs";

    public string Title => "mark the jobs that ran in transactions";

    public async Task RunAsync(IObjectStore store, CancellationToken ct)
    {
        var jobs = (await store.ListFoldersAsync(Container, "", ct)).Where(job => Suffix().IsMatch(job));
        await Concurrent.ForEachAsync(jobs, job => store.EditAsync(Container, $"{job}/owner", stored =>
        {
            var suffix = Suffix().Match(job).Groups;
            var transaction = new JsonObject { ["id"] = suffix["id"].Value, ["stages"] = suffix["mode"].Value == "w" };
            var submission = stored ?? new JsonObject { ["hidden"] = new JsonArray() };
            return submission.TryAdd("transaction", transaction) ? submission : null;
        }, ct), ct);
    }

    [GeneratedRegex("(?:^[0-9]{8}-[0-9]{6}-[0-9a-z]{8}|--statement[0-9]+)-t(?<mode>[wr])(?<id>[0-9a-f]{16})$")]
    private static partial Regex Suffix();
}
