using System.Text.Json;
using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>What jobs have read and written, by their specs.</summary>
internal sealed class JobUses(JobService jobs) : IDataUses
{
    public string Container => JobFiles.Container;

    public string? OwnerOf(string path) => path.Split('/') is [var id, _] && JobFiles.IsJob(id) && JobFiles.Spec(id) == path ? DataFlow.OfJob(id) : null;

    public DataUse? Read(string owner, ReadOnlyMemory<byte> json)
    {
        try
        {
            var use = jobs.Use(json, owner);
            // A job that writes a dataset or a model has a result too.
            return use with { Outputs = [.. use.Outputs, DataUse.Result(owner[DataFlow.OfJob("").Length..])] };
        }
        catch (SpecException)
        {
            return null;
        }
    }
}

/// <summary>What the jobs of schedules read and write.</summary>
internal sealed class ScheduleUses(JobService jobs) : IDataUses
{
    public string Container => ScheduleStore.Container;

    public string? OwnerOf(string path) => path.Contains('/', StringComparison.Ordinal) ? null : ScheduleStore.OwnerOf(Path.GetFileNameWithoutExtension(path));

    public DataUse? Read(string owner, ReadOnlyMemory<byte> json)
    {
        try
        {
            return JsonSerializer.Deserialize<StoredSchedule>(json.Span, StoredJson.Options) is { Spec.ValueKind: JsonValueKind.Object } schedule
                ? jobs.Use(JsonSerializer.SerializeToUtf8Bytes(schedule.Spec, StoredJson.Options), owner) : null;
        }
        catch (Exception e) when (e is SpecException or JsonException)
        {
            return null;
        }
    }
}
