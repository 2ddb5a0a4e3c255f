using System.Collections.Concurrent;
using System.Text;
using Google.Protobuf;
using Pipeline.EndToEnd.Cluster;
using Pipeline.EndToEnd.Faults;
using Pipeline.EndToEnd.Fixtures;
using Pipeline.EndToEnd.Worker;
using Pipeline.Monitoring;
using Pipeline.Tests.Http;
using Pipeline.Tests.Storage;

namespace Pipeline.EndToEnd.Operations;

public sealed class OtlpTests
{
    private const string TraceId = "0AF7651916CD43DD8448EB211C80319C";

    private readonly ConcurrentQueue<(string Path, ByteString Body)> _exports = new();

    [Fact]
    [Trait("Tier", "Long")]
    public async Task Job_SubmittedToOneMemberAndRunByAnother_IsOneTraceAndOneLog()
    {
        await NodeTools.InstallAsync();
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(8));
        using var folder = new TemporaryFolder();
        await using var account = await AzuriteAccount.StartAsync(NodeTools.Folder, timeout.Token);
        await using var collector = await LoopbackServer.StartAsync(
            async http => _exports.Enqueue((http.Request.Path.Value!, await ByteString.FromStreamAsync(http.Request.Body))));
        await using MemberProcess api = Member("front", "api"), worker = Member("back", "tasks");
        await Task.WhenAll(api.StartAsync(timeout.Token), worker.StartAsync(timeout.Token));
        api.Http.DefaultRequestHeaders.Add("traceparent", $"00-{TraceId.ToLowerInvariant()}-b7ad6b7169203331-01");

        await api.Http.EnsureSubmittedAsync("j", MonitoredApp.Passing, timeout.Token);
        await api.Http.EndAsync("j", timeout.Token);

        var spans = await Poll.UntilAsync(
            () => Task.FromResult(Spans().DistinctBy(span => span.Name).ToDictionary(span => span.Name)),
            all => all.ContainsKey("batch job") && all.ContainsKey("plan") && all.ContainsKey("final"));
        var job = spans["batch job"];
        Assert.Equal((TraceId, "front"), (job.Trace, job.Service));
        Assert.All([spans["plan"], spans["final"]], task =>
            Assert.Equal((TraceId, job.Id, "back"), (task.Trace, task.Parent, task.Service)));
        await ExportedAsync("/v1/logs", "Accepted batch job 'j'");
        await ExportedAsync("/v1/metrics", "pipeline.tasks");
        await Poll.UntilAsync(
            () => api.Http.GetFromJsonAsync<JobLog>("api/jobs/j/logs", Responses.Json),
            log => log!.Entries.Count(entry => entry.Status == TaskState.Completed) == 2);

        MemberProcess Member(string name, string role) => new(Path.Combine(folder.Path, name), new Dictionary<string, string>
        {
            ["AzureWebJobsStorage"] = account.ConnectionString,
            ["AzureFunctionsJobHost__extensions__durableTask__storageProvider__partitionCount"] = "1",
            ["OTEL_EXPORTER_OTLP_ENDPOINT"] = collector.Url,
            ["OTEL_EXPORTER_OTLP_PROTOCOL"] = "http/protobuf",
            ["OTEL_SERVICE_NAME"] = name,
            ["OTEL_BSP_SCHEDULE_DELAY"] = "500",
            ["OTEL_METRIC_EXPORT_INTERVAL"] = "2000",
        }, "--role", role);
    }

    [Fact]
    public async Task Job_SubmittedToTheOfficialWorker_IsAChildOfItsRequest()
    {
        await using var collector = await LoopbackServer.StartAsync(
            async http => _exports.Enqueue((http.Request.Path.Value!, await ByteString.FromStreamAsync(http.Request.Body))));
        await using var app = await RunningApp.StartAsync(worker: OfficialWorker.Folder, settings: new Dictionary<string, string?>
        {
            ["OTEL_EXPORTER_OTLP_TRACES_ENDPOINT"] = $"{collector.Url.TrimEnd('/')}/v1/traces",
            ["OTEL_EXPORTER_OTLP_PROTOCOL"] = "http/protobuf",
            ["OTEL_BSP_SCHEDULE_DELAY"] = "200",
        });
        app.Http.DefaultRequestHeaders.Add("traceparent", $"00-{TraceId.ToLowerInvariant()}-b7ad6b7169203331-01");

        await app.RunAsync(MonitoredApp.Passing);

        var spans = await Poll.UntilAsync(
            () => Task.FromResult(Spans().ToList()),
            all => all.Exists(span => span.Name == "final") && all.Exists(span => span.Name.StartsWith("POST", StringComparison.Ordinal)));
        var job = Assert.Single(spans, span => span.Name == "batch job");
        Assert.Equal(TraceId, job.Trace);
        Assert.StartsWith("POST", Assert.Single(spans, span => span.Id == job.Parent).Name, StringComparison.Ordinal);
    }

    // The occurrences of a length-delimited field of a protobuf message.
    private static IEnumerable<ByteString> Fields(ByteString message, int number)
    {
        using var input = message.CreateCodedInput();
        while (input.ReadTag() is > 0 and var tag)
        {
            if (WireFormat.GetTagFieldNumber(tag) == number)
                yield return input.ReadBytes();
            else
                input.SkipLastField();
        }
    }

    private static string Hex(ByteString message, int number) => Convert.ToHexString(Fields(message, number).SelectMany(b => b).ToArray());

    private Task<bool> ExportedAsync(string path, string text) => Poll.UntilAsync(
        () => Task.FromResult(_exports.Any(export => export.Path == path && export.Body.Span.IndexOf(Encoding.UTF8.GetBytes(text)) >= 0)),
        found => found);

    // The field numbers are those of OTLP's trace.proto, resource.proto and common.proto.
    private IEnumerable<(string Name, string Service, string Trace, string Id, string Parent)> Spans() =>
        from export in _exports
        where export.Path == "/v1/traces"
        from resource in Fields(export.Body, 1)
        let service = Fields(Fields(resource, 1).Single(), 1).Single(pair => Fields(pair, 1).Single().ToStringUtf8() == "service.name")
        from span in Fields(resource, 2).SelectMany(scope => Fields(scope, 2))
        select (
            Fields(span, 5).Single().ToStringUtf8(), Fields(Fields(service, 2).Single(), 1).Single().ToStringUtf8(),
            Hex(span, 1), Hex(span, 2), Hex(span, 4));
}
