using System.Globalization;
using Microsoft.DurableTask;
using Pipeline.Jobs;
using Pipeline.Jobs.Exchange;

namespace Pipeline.Simulation;

/// <summary>Shows a simulation's progress as the orchestration's custom status.</summary>
internal sealed class SimulationProgress(TaskOrchestrationContext context)
{
    private JobProgress _progress = new("prepare");

    public void Preparing() => context.SetCustomStatus(new JobState(_progress));

    public void Show(SimulationState state)
    {
        var shape = state.Shape;
        long? remaining = state.Done ? null : shape.Supersteps - state.Superstep;
        var note = Note(state.Time, shape.TimeUnit, state.Rate, remaining, state.Times, state.Figures);
        _progress = new JobProgress(
            "simulate", 1, 1, (int)(state.Superstep - shape.Start), (int)(shape.Supersteps - shape.Start), Note: note);
        context.SetCustomStatus(new JobState(_progress) { LiveRun = shape.IsDistributed ? state.Run : null });
    }

    /// <summary>The status note: simulated time, speed, remaining time and the latest metrics.</summary>
    public static string Note(double time, string timeUnit, double rate, long? remainingSupersteps, HostTimes? times, string? figures)
    {
        var notes = new List<string> { $"t = {Time(time, timeUnit)}" };
        if (rate > 0)
        {
            notes.Add(string.Create(CultureInfo.InvariantCulture, $"{Number(rate)} supersteps/s"));
            if (remainingSupersteps is { } remaining)
                notes.Add($"{Time(remaining / rate, "s")} left");
        }
        if (times is { Waiting: > 0 })
            notes.Add($"computing {100 - times.WaitingPercent()} %, waiting {times.WaitingPercent()} %");
        if (figures is not null)
            notes.Add(figures);
        return string.Join(" · ", notes);
    }

    /// <summary>Shows why the job fails, and gives the exception to end it with.</summary>
    public JobFailedException Fail(JobError error) => context.Fail(_progress, error);

    /// <summary>A finished job's output with its statistics and warnings.</summary>
    public static JobOutput Complete(JobOutput output, SimulationState state)
    {
        var statistics = new Dictionary<string, long>(output.Statistics)
        {
            ["supersteps"] = state.Superstep - state.Shape.Start,
            ["superstepsComputed"] = state.Computed,
            ["computeMs"] = (long)(state.Seconds * 1000),
            ["superstepsPerSecond"] = state.Seconds > 0 ? (long)(state.Computed / state.Seconds) : 0,
            ["hosts"] = state.Shape.Hosts,
            ["attempts"] = state.Attempt + 1,
        };
        if (state.Times is { } times)
            (statistics["busyMs"], statistics["waitMs"]) = ((long)(times.Computing * 1000), (long)(times.Waiting * 1000));
        if (state.Shape.Choice?.Layout is { } chosen)
            (statistics["ranks"], statistics["innerSteps"]) = (chosen.Ranks, chosen.InnerSteps);
        string?[] all = [.. state.Shape.Warnings ?? [], state.Shape.Transport?.Warning, WasteWarning(state)];
        var warnings = all.OfType<string>().ToList();
        return output with { Statistics = statistics, Warnings = warnings.Count > 0 ? warnings : null };
    }

    private static string? WasteWarning(SimulationState state)
    {
        const double MinWaitingSeconds = 1;
        if (state.Shape.Hosts == 1 || state.Times is not { } times || times.Waiting <= Math.Max(times.Computing, MinWaitingSeconds))
            return null;
        var transport = TransportChoice.Describe(state.Shape.Transport?.Current ?? BlobTransport.TransportName);
        return $"The {state.Shape.Hosts} hosts spent {times.WaitingPercent()} % of their time waiting for messages through {transport}. "
            + "Use fewer hosts or more inner steps; with 'auto' for both, the job chooses them.";
    }

    private static string Number(double value) => value >= 100 ? value.ToString("N0", CultureInfo.InvariantCulture) : value.ToString("g3", CultureInfo.InvariantCulture);

    private static string Time(double time, string unit) => (unit, Math.Abs(time)) switch
    {
        ("s", >= 86_400) => string.Create(CultureInfo.InvariantCulture, $"{time / 86_400:0.00} d"),
        ("s", >= 7_200) => string.Create(CultureInfo.InvariantCulture, $"{time / 3_600:0.0} h"),
        ("s", >= 120) => string.Create(CultureInfo.InvariantCulture, $"{time / 60:0.0} min"),
        _ => string.Create(CultureInfo.InvariantCulture, $"{time:g3} {unit}"),
    };
}
