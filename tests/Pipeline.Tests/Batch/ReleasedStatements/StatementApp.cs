using System.Net;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Microsoft.Azure.Functions.Worker;
using Microsoft.Extensions.DependencyInjection;
using Pipeline.Governance;
using Pipeline.Jobs;
using Pipeline.Tests.Cli;
using Pipeline.Tests.Governance;

namespace Pipeline.Tests.Batch.ReleasedStatements;

/// <summary>An app with a user of each role and the connection <c>lake</c>, which describes how it treats statements.</summary>
internal sealed partial class StatementApp : IAsyncDisposable
{
    private static readonly JsonSerializerOptions s_readable =
        new() { Encoder = System.Text.Encodings.Web.JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    private readonly HttpClient _http = new();
    private readonly List<ApiUser> _users = [];

    public AppFolder Folder { get; } = new();

    public ApiUser Operator => _users[^1];

    public async Task StartAsync()
    {
        Folder.Settings["PipelineRegion"] = "westeurope";
        Folder.Settings["PipelineConnections:lake:directory"] = Directory.CreateDirectory(Folder["lake"]).FullName;
        Folder.Settings["PipelineConnections:lake:writable"] = "true";
        // The recorded dropped table can be restored, however late this runs.
        Folder.Settings["PipelineDatasetRetention"] = "3650d";
        // No timer may expire or compact what was recorded.
        foreach (var timer in Timers()) Folder.Settings[$"AzureWebJobs.{timer}.Disabled"] = "true";
        await Folder.ServeAsync();
        _http.BaseAddress = new Uri(Folder.Host.BaseAddress, "api/");
        foreach (var role in new[] { "reader", "analyst", "submitter", "operator" })
            _users.Add(new ApiUser(role, (await Get<UserKeys>().AddAsync(role, role, null, default)).Key, _http));
    }

    /// <summary>Runs a statement in the lowest role that may, and returns its snapshot and its job, if it has one.</summary>
    public async Task<(string Snapshot, JobRun? Run)> RunAsync(StatementCase one)
    {
        foreach (var user in _users)
        {
            var before = (await Get<AuditLog>().ReadAsync(1, null, default)).Records is [var last] ? last.Number : -1;
            var (status, body, _) = await user.TrySendAsync(one.Statement.StartsWith('{') ? "POST jobs" : "POST query", one.Statement);
            if (status == HttpStatusCode.Forbidden) continue;
            Assert.True(status is HttpStatusCode.OK or HttpStatusCode.Accepted, $"{one.Name}: {body}");
            var run = status == HttpStatusCode.Accepted ? await CompleteAsync((string)JsonNode.Parse(body)!["id"]!) : null;
            List<string> lines = [$"{one.Name}: {one.Statement}", $"role: {user.Name}", .. await AdmissionsAsync(user, before)];
            if (run is not null) lines.AddRange([await DataUseAsync(run), .. PlanOf(run)]);
            return (string.Join('\n', lines), run);
        }

        throw new InvalidOperationException($"No role may run '{one.Statement}'.");
    }

    public T Get<T>() where T : notnull => ActivatorUtilities.GetServiceOrCreateInstance<T>(Folder.Host.Services);

    public string JobFile(string path) => Path.Combine(Folder.Root, "store", JobFiles.Container, path);

    public async ValueTask DisposeAsync()
    {
        _http.Dispose();
        await Folder.DisposeAsync();
    }

    private static IEnumerable<string> Timers() =>
        from method in PipelineModules.Types.SelectMany(type => type.GetMethods())
        where method.GetParameters().Any(parameter => parameter.IsDefined(typeof(TimerTriggerAttribute)))
        select method.GetCustomAttribute<FunctionAttribute>()!.Name;

    private static string List(IEnumerable<string>? names) => $"[{string.Join(", ", names ?? [])}]";

    // What depends on the clock or the machine.
    [GeneratedRegex("""(?<="(createdAt|readAt|threads|cores|memoryPerTask)":)("[^"]*"|\d+)""")]
    private static partial Regex Volatile();

    private async Task<JobRun> CompleteAsync(string id)
    {
        var job = await Poll.UntilAsync(
            async () => (await Operator.SendAsync($"GET jobs/{id}?waitSeconds=30")).Deserialize<JobView>(Responses.Json)!,
            found => found.Status is JobStatus.Completed or JobStatus.Failed);
        Assert.Null(job.Error);
        var plan = new FileInfo(Assert.Single(Directory.GetFiles(JobFile(id), "plan.json", SearchOption.AllDirectories)));
        return new JobRun(id, plan.Directory!.Name);
    }

    private async Task<IEnumerable<string>> AdmissionsAsync(ApiUser user, long after) =>
        (await Get<AuditLog>().ReadAsync(20, null, default)).Records.Where(record => record.Number > after).Select(record => record.Entry)
            .Where(entry => entry is { What: "admit", Allowed: true, Action: not null } && entry.Who == $"user:{user.Name}")
            .Select(entry =>
                $"audit: {entry.Action}; reads {List(entry.Reads)}; writes {List(entry.Writes)}; to {List(entry.Destinations)}")
            .Distinct().Order(StringComparer.Ordinal);

    private async Task<string> DataUseAsync(JobRun run)
    {
        var use = (await Get<JobService>().FindUseAsync(run.JobId, default))!;
        return $"use: {use.Action}; reads {List(use.Inputs)}; writes {List(use.Outputs.Concat(use.WrittenConnections))}; "
            + $"to {List(use.LeavesBy)}; through views {List(use.ViewSources)}; private {use.IsPrivate}";
    }

    private IEnumerable<string> PlanOf(JobRun run) =>
        JsonNode.Parse(Volatile().Replace(File.ReadAllText(JobFile($"{run.Folder}plan.json")), "\"…\""))!.AsObject()
            .Where(field => field.Key != "writtenRows") // The files of a small write, which are its result.
            .Select(field => (field.Key, Json: field.Value?.ToJsonString(s_readable)))
            .Where(field => field.Json is not (null or "[]" or "false" or "\"…\""))
            .Select(field => $"plan.{field.Key}: {field.Json}");
}
