using System.Text.Json;
using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>The issues that no table's log shows. <see cref="HealthWatch"/> stores them in one document.</summary>
internal sealed record HealthAlarms
{
    private const string Container = "monitoring";
    private const string Path = "health.json";

    /// <summary>The tables that subscriptions read or write, or that a schedule loads.</summary>
    public IReadOnlyList<string> Subscribed { get; init; } = [];

    /// <summary>The tables that have a freshness target.</summary>
    public IReadOnlyList<string> WithTargets { get; init; } = [];

    public IReadOnlyList<HealthAlarm> MissedTargets { get; init; } = [];

    public IReadOnlyList<HealthAlarm> FailedSubscriptions { get; init; } = [];

    public IReadOnlyList<HealthAlarm> FailedLoads { get => field ?? []; init; }

    /// <summary>The stored ones; none if the document is missing or corrupt.</summary>
    public static async Task<HealthAlarms> ReadAsync(IObjectStore store, CancellationToken ct)
    {
        try
        {
            var exists = await store.FindAsync(Container, Path, ct) is not null;
            return exists ? await store.ReadJsonAsync<HealthAlarms>(Container, Path, StoredJson.Options, ct) : new HealthAlarms();
        }
        catch (DamagedObjectException)
        {
            return new HealthAlarms();
        }
    }

    /// <summary>Stores them, unless they equal the stored ones.</summary>
    public async Task ReplaceAsync(IObjectStore store, HealthAlarms stored, CancellationToken ct)
    {
        var json = JsonSerializer.SerializeToUtf8Bytes(this, StoredJson.Options);
        if (json.SequenceEqual(JsonSerializer.SerializeToUtf8Bytes(stored, StoredJson.Options))) return;
        using var content = new MemoryStream(json);
        await store.WriteAsync(Container, Path, content, WriteCondition.None, ct);
    }

    /// <summary>Those of a table that has not been written since they were raised.</summary>
    public IEnumerable<HealthIssue> IssuesOf(DeltaSnapshot table)
    {
        return Select(FailedSubscriptions, HealthCause.FailedSubscription).Concat(Select(FailedLoads, HealthCause.FailedLoad))
            .Concat(Select(MissedTargets, HealthCause.MissedTarget));

        IEnumerable<HealthIssue> Select(IEnumerable<HealthAlarm> alarms, HealthCause cause) =>
            from alarm in alarms
            where alarm.Table == table.Dataset && table.CommittedAt <= alarm.At
            select new HealthIssue(alarm.Table, cause, alarm.Detail);
    }
}

/// <summary>An issue of a table at some time.</summary>
internal sealed record HealthAlarm(string Table, DateTimeOffset At, string Detail);
