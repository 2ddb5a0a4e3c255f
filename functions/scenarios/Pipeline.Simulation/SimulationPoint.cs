using System.Text.Json.Serialization;

namespace Pipeline.Simulation;

/// <summary>The metrics of one output.</summary>
/// <param name="Superstep">The superstep that produced it; pass it as <c>after</c> to get only later outputs.</param>
/// <param name="Step">The time step.</param>
/// <param name="Time">Simulated time.</param>
/// <param name="Values">The metric values, in the order of their names.</param>
public sealed record SimulationPoint(
    long Superstep, long Step, double Time, [property: JsonNumberHandling(JsonNumberHandling.AllowNamedFloatingPointLiterals)] IReadOnlyList<double> Values);
