using System.Text.Json;
using Microsoft.Extensions.Configuration;
using Pipeline.Storage;
using Pipeline.Streams;
using Pipeline.Tests.Streams.Runtime;

namespace Pipeline.Tests.Infra;

/// <summary>How data gets in and out: senders of events, readers of tables, and notifications of uploads.</summary>
[Trait("Tier", "Full")]
public class DataAccessTests
{
    private const string Sender = "2b629674-e913-4c01-ae53-ef4638d8f975";
    private const string Reader = "2a2b9908-6ea1-4ae2-8e65-a410df84e7d1";
    private const string Contributor = "ba92f5b4-2d11-453d-a403-e96b0029c9fe";
    private const string Delegator = "db58b8e5-c6ad-4a2a-8342-4190687cbf4a";

    private static readonly Scenario s_lake = new(
        "lake", ("PIPELINE_HIERARCHICAL_NAMESPACE", "true"), ("PIPELINE_VNET_ENABLED", "true"), ("PIPELINE_DATA_READERS", "Fabric, fabric"),
        ("PIPELINE_INPUT_HUBS", "a,b"), ("PIPELINE_OUTPUT_HUBS", "c"), ("PIPELINE_DATA_RETENTION_DAYS", "3"),
            ("AZURE_PRINCIPAL_ID", "deployer"));

    [Fact]
    public void Deployer_MaySendEventsAndCopyBlobs_UnlessOthersAreNamed()
    {
        var named = Deployment.Of(new Scenario(
            "senders", ("PIPELINE_INPUT_HUBS", "a"), ("PIPELINE_EVENT_SENDERS", "device, none"), ("AZURE_PRINCIPAL_ID", "deployer"),
            ("PIPELINE_DATA_WRITERS", "Factory, factory, none")));

        Assert.Equal(
            [("a", Sender), ("b", Sender), ("datasets", Contributor), ("jobs", Contributor)], RolesOf(Deployment.Of(s_lake), "deployer"));
        Assert.Equal([("datasets", Contributor), ("jobs", Contributor)], RolesOf(named, "factory"));
        Assert.Equal([("a", Sender)], RolesOf(named, "device"));
        Assert.Empty(RolesOf(named, "deployer").Concat(RolesOf(named, "none")));
    }

    [Fact]
    public void Reader_MayReadTheDatasetsOnly()
    {
        var deployment = Deployment.Of(s_lake);

        Assert.Equal([("datasets", Reader), (deployment.DataStorage.Name, Delegator)], RolesOf(deployment, "fabric"));
    }

    // learn.microsoft.com/azure/storage/blobs/storage-feature-support-in-storage-accounts
    [Fact]
    public void HierarchicalNamespace_HasSoftDeleteAndNothingOfVersions()
    {
        var deployment = Deployment.Of(s_lake);
        var blobs = deployment.Of("Microsoft.Storage/storageAccounts/blobServices")
            .Single(one => one.Name == $"{deployment.DataStorage.Name}/default");

        Assert.Empty(deployment.Complaints);
        Assert.True(deployment.DataStorage.Flag("isHnsEnabled"));
        Assert.False(deployment.HostStorage.Has("isHnsEnabled"));
        Assert.False(blobs.Flag("isVersioningEnabled"));
        Assert.Equal(3, blobs.Find("deleteRetentionPolicy.days").GetInt32());
        Assert.Equal("3", deployment.Settings["PipelineDataRetentionDays"]);
        Assert.DoesNotContain("\"version\"", deployment.DataLifecycle.Properties.GetRawText(), StringComparison.Ordinal);
        Assert.Contains(deployment.Of("Microsoft.Network/privateDnsZones"), zone => zone.Name == "privatelink.dfs.core.windows.net");
    }

    [Theory]
    [InlineData("sales/part-0.parquet")]
    [InlineData("sales/_SUCCESS")]
    [InlineData("sales/_committed_42")]
    [InlineData("sales/_spark_metadata/9.compact")]
    [InlineData("sales/month=1/report~2.input-3.csv")]
    [InlineData("sales/a.upload-0123456789ab.parquet")]
    public void Notification_OfAnUpload_PassesTheFilters(string path) => Assert.Equal([1, 1], Deliveries($"datasets/blobs/{path}"));

    [Fact]
    public void Notification_OfAFileThatWaitsForACommit_IsDropped()
    {
        const string File = "sales/a.parquet", Id = "0123456789ab";
        string[] own =
        [
            DatasetUploads.HeldName(File, Id), DatasetUploads.HeldName(File, null), DatasetUploads.RewrittenName(File, Id),
            DatasetUploads.ImportName("sales/a.csv", Id, 1),
        ];

        Assert.DoesNotContain(own, DatasetFolders.IsUploaded);
        Assert.All(own, path => Assert.Equal([0, 0], Deliveries($"datasets/blobs/{path}")));
    }

    // CreateFile and SftpCreate announce an empty file (learn.microsoft.com/azure/event-grid/event-schema-blob-storage).
    [Theory]
    [InlineData("CreateFile", 0)]
    [InlineData("SftpCreate", 0)]
    [InlineData("FlushWithClose", 1)]
    [InlineData("PutBlockList", 1)]
    [InlineData("CopyBlob", 1)]
    public void Notification_OfAFile_IsDeliveredOnlyOnceItIsWritten(string api, int count) => Assert.All(
        ["jobs/blobs/inbox/a.json", "datasets/blobs/sales/a.parquet"], blob => Assert.Equal([count, count], Deliveries(blob, api)));

    // learn.microsoft.com/azure/event-grid/event-filtering#limitations
    [Theory]
    [InlineData("public")]
    [InlineData("private")]
    public void Filters_OfASubscription_HaveAtMost25Values(string scenario) => Assert.All(
        Deployment.OfScenario(scenario).Subscriptions(),
        one => Assert.InRange(one.Find("filter.advancedFilters").EnumerateArray().Sum(filter => Values(filter).Count()), 1, 25));

    [Fact]
    public async Task Notification_OfWhatAStreamWrites_IsDropped()
    {
        using var bed = new StreamBed();
        bed.Trades(new Random(1), 20);
        bed.Flush();
        await using var host = bed.Host();
        await host.PutAsync("bars", StreamBed.Spec(StreamBed.Bars, StreamBed.Local)
            .Replace("\"record\": \"all\"", "\"dataset\": \"bars\"", StringComparison.Ordinal));
        await host.Runtime.FlushAsync("bars", default);

        var written = await bed.ListAsync(DatasetFolders.Container);

        Assert.Contains(written, DatasetFolders.IsTableFile);
        Assert.All(written, path => Assert.Equal([0, 0], Deliveries($"datasets/blobs/{path}")));
    }

    [Fact]
    public void Instance_HasLimitsThatTheAppAccepts()
    {
        var deployment = Deployment.OfScenario("public");
        var settings = new ConfigurationBuilder().AddInMemoryCollection(deployment.Settings!).Build();

        Assert.Equal(8, deployment.One("Microsoft.Web/sites")
            .Find("functionAppConfig.scaleAndConcurrency.triggers.http.perInstanceConcurrency").GetInt32());
        Assert.Equal(2, UploadGate.LimitOf(settings));
        Assert.Equal(TimeSpan.FromMilliseconds(250), BatchInterval.Read(settings).Value);
    }

    // How many subscriptions an event matches: with webhooks, and in a private network.
    private static int[] Deliveries(string blob, string api = "PutBlob")
    {
        return [Count("public"), Count("private")];

        int Count(string scenario) => Deployment.OfScenario(scenario).Subscriptions()
            .Count(subscription => Matches(subscription.Find("filter"), $"/blobServices/default/containers/{blob}", api));
    }

    // An event must pass every filter, and advanced filters ignore case (learn.microsoft.com/azure/event-grid/event-filtering).
    private static bool Matches(JsonElement filters, string subject, string api)
    {
        if (filters.TryGetProperty("subjectBeginsWith", out var start) && !subject.StartsWith(start.GetString()!, StringComparison.Ordinal))
            return false;
        return filters.GetProperty("advancedFilters").EnumerateArray().All(filter =>
            (filter.GetProperty("key").GetString(), filter.GetProperty("operatorType").GetString()) switch
            {
                ("subject", "StringBeginsWith") => Values(filter).Any(one => subject.StartsWith(one, StringComparison.OrdinalIgnoreCase)),
                ("subject", "StringNotContains") => !Values(filter).Any(one => subject.Contains(one, StringComparison.OrdinalIgnoreCase)),
                ("data.api", "StringNotIn") => !Values(filter).Contains(api, StringComparer.OrdinalIgnoreCase),
                var other => throw new InvalidDataException($"Unknown filter {other}."),
            });
    }

    private static IEnumerable<string> Values(JsonElement filter) =>
        filter.GetProperty("values").EnumerateArray().Select(value => value.GetString()!);

    // A principal type would fail the deployment for users and groups, or for applications.
    private static List<(string Scope, string Role)> RolesOf(Deployment deployment, string principal) =>
    [
        .. deployment.Of("Microsoft.Authorization/roleAssignments")
            .Where(role => role.Text("principalId") == principal && !role.Has("principalType"))
            .Select(role =>
                (role.Id.Split("/providers/Microsoft.Authorization/")[0].Split('/')[^1], role.Text("roleDefinitionId").Split('/')[^1]))
            .Order(),
    ];
}
