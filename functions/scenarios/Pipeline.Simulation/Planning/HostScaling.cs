using Pipeline.Storage;

namespace Pipeline.Simulation.Planning;

/// <summary>Corrects the number of hosts that a job has chosen, by what its tasks report. It only ever lowers it.</summary>
internal static class HostScaling
{
    // Shorter tasks say more about their start than about the exchange.
    private const double MinSeconds = 2;

    /// <summary>Halves the hosts if they wait for longer than half as many would need for the additional work.</summary>
    public static SimulationShape AfterTask(SimulationShape shape, HostTimes times)
    {
        var fewer = Math.Max(shape.Choice?.MinHosts ?? shape.Hosts, shape.Hosts / 2);
        var isSlower = times.Total() >= MinSeconds && times.Total() > times.Computing * shape.Hosts / fewer;
        return fewer < shape.Hosts && isSlower ? Lower(shape, fewer, $"they waited for {times.WaitingPercent()} % of their time") : shape;
    }

    /// <summary>Null if the job cannot do with fewer.</summary>
    public static SimulationShape? AfterAbsence(SimulationShape shape) =>
        shape.Choice is { } choice && choice.MinHosts < shape.Hosts ? Lower(shape, choice.MinHosts, "some did not start") : null;

    private static SimulationShape Lower(SimulationShape shape, int hosts, string reason) => shape with
    {
        Hosts = hosts,
        Warnings = [.. shape.Warnings ?? [], $"Went on with {ReadReport.Plural(hosts, "host")} instead of {shape.Hosts}: {reason}."],
    };
}
