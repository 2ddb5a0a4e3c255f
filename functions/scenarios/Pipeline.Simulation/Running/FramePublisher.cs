using System.Runtime.InteropServices;
using System.Text.Json;
using Pipeline.Jobs;
using Pipeline.Simulation.Imaging;
using Pipeline.Simulation.Output;
using Pipeline.Simulation.Spec;
using Pipeline.Storage;

namespace Pipeline.Simulation.Running;

/// <summary>
/// Draws a run's frames with one colour scale. That is the scale of the first frame, unless the field may outgrow it. Then the scale
/// widens while the run lasts, each frame's values are stored, and the frames with a narrower scale are drawn again at the end.
/// </summary>
internal sealed class FramePublisher(IObjectStore store, SimulationSpec spec, PublishTask task, FrameStyle style)
{
    private string RangePath => SimulationFiles.ColourRange(task.JobId, task.Run);

    private string SourcesFolder => SimulationFiles.FrameSources(task.JobId, task.Run);

    public async Task WriteAsync(StoredSnapshot output, CancellationToken ct)
    {
        var (snapshot, every) = (output.Header, spec.Outputs.Every);
        var field = await FieldSample.ReadAsync(output, style.Field, ct);
        var number = snapshot.Superstep == task.Start ? 0 : ((snapshot.Superstep + every - 1) / every) - (task.Start / every);
        var frame = new FrameSource(number, snapshot.Time, field.Rows, field.Columns, await ChooseRangeAsync(field, ct));
        if (style.WidensScale)
        {
            byte[] stored =
                [.. JsonSerializer.SerializeToUtf8Bytes(frame, StoredJson.Options), 0, .. MemoryMarshal.AsBytes(field.Values.AsSpan())];
            await store.WriteAsync($"{SourcesFolder}{number:D6}", stored, ct);
        }
        await PaintAsync(frame, field.Values, ct);
    }

    /// <summary>Gives all frames the last scale. A repeated call finds nothing left to do.</summary>
    public async Task FinishAsync(CancellationToken ct)
    {
        if (!style.WidensScale || await ReadRangeAsync(ct) is not { } stored)
            return;
        await foreach (var blob in store.ListSortedAsync(JobFiles.Container, SourcesFolder, ct))
        {
            if (await store.TryReadAsync(blob.Path, ct) is not { } bytes)
                continue;
            var end = Array.IndexOf(bytes, (byte)0);
            var frame = JsonSerializer.Deserialize<FrameSource>(bytes.AsSpan(0, end), StoredJson.Options)!;
            // The scale only widens, so all later frames have it too.
            if (frame.Range == stored.Drawn(style))
                break;
            await PaintAsync(frame with { Range = stored.Drawn(style) }, MemoryMarshal.Cast<byte, double>(bytes.AsSpan(end + 1)).ToArray(),
                ct);
        }
        await store.RemoveAsync(SourcesFolder, null, ct);
    }

    private async Task<ColourRange> ChooseRangeAsync(FieldSample field, CancellationToken ct)
    {
        var stored = await ReadRangeAsync(ct);
        if (stored is not null && !style.WidensScale)
            return stored.Drawn(style);
        var range = ColourRange.Of(stored is null ? field.Extremes : [.. field.Extremes, stored.Low, stored.High]);
        if (range != stored)
            await store.WriteAsync(RangePath, JsonSerializer.SerializeToUtf8Bytes(range, StoredJson.Options), ct);
        return range.Drawn(style);
    }

    private async Task<ColourRange?> ReadRangeAsync(CancellationToken ct) =>
        await store.TryReadAsync(RangePath, ct) is { } json ? JsonSerializer.Deserialize<ColourRange>(json, StoredJson.Options) : null;

    private async Task PaintAsync(FrameSource frame, double[] values, CancellationToken ct)
    {
        var caption = FrameCaption.Of(style.Field, spec.Plan.Units.GetValueOrDefault(style.Field, "1"), frame.Time, spec.Plan.TimeUnit);
        using var image = new MemoryStream(FramePainter.Paint(values, frame.Rows, frame.Columns, style.Projection, frame.Range, caption));
        await store.WriteAsync(JobFiles.Results, SimulationFiles.Frame(task.JobId, task.Run, frame.Number), image, WriteCondition.None, ct);
    }

    /// <summary>What a frame is drawn from, apart from its values.</summary>
    private sealed record FrameSource(long Number, double Time, int Rows, int Columns, ColourRange Range);
}
