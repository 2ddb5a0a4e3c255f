using System.Text.Json;
using Microsoft.DurableTask;
using Pipeline.Embedded.Durable;
using Pipeline.Jobs;

namespace Pipeline.Embedded.Cluster;

/// <summary>
/// Places the activities of histories that version 1.5 or an earlier one has begun; later ones make offers to a <see cref="MemberRunner"/>.
/// All members share one queue, so one that lacks a label answers with a marker, and the orchestration calls again.
/// </summary>
internal sealed class DeclinedTasks(IReadOnlyList<string> labels, MemberSlots slots)
{
    private const string Marker = "$declined";

    public static JsonElement Answer { get; } = JsonSerializer.SerializeToElement(Marker);

    /// <summary>Declines an input that is an <see cref="IPlacedTask"/> and needs labels that this member lacks.</summary>
    public bool TryDecline(JsonElement? input)
    {
        var isForOthers = input is { ValueKind: JsonValueKind.Object } task && task.EnumerateObject().Any(field =>
            field.Name.Equals(nameof(IPlacedTask.Requires), StringComparison.OrdinalIgnoreCase)
            && field.Value.ValueKind == JsonValueKind.Array
            && !TaskPlacement.Satisfies(labels, field.Value.EnumerateArray().Select(label => label.ToString())));
        if (isForOthers)
            slots.NoteRefusal();
        return isForOthers;
    }

    /// <summary>Calls an activity until a member accepts it.</summary>
    public static async Task<T> CallAsync<T>(TaskOrchestrationContext context, TaskName name, IPlacedTask task, TaskOptions? options)
    {
        for (var declined = 0; ; declined++)
        {
            var answer = await context.CallActivityAsync<JsonElement?>(name, task, options);
            if (answer is not { ValueKind: JsonValueKind.String } text || !text.ValueEquals(Marker))
                return PayloadCodec.Converter.Deserialize<T>(answer?.GetRawText())!;
            if (context.CurrentUtcDateTime > task.Deadline)
                return default!;
            var seconds = task.Deadline is null ? Math.Clamp(declined / 5.0, 0.4, 30) : 0.4;
            await context.CreateTimer(TimeSpan.FromSeconds(seconds), CancellationToken.None);
        }
    }
}
