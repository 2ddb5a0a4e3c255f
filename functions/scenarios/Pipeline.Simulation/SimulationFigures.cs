namespace Pipeline.Simulation;

/// <summary>The metrics that a simulation has output so far (<c>GET /api/jobs/{id}/figures</c>).</summary>
/// <param name="JobId">The job.</param>
/// <param name="Names">The metric names.</param>
/// <param name="Points">The outputs, ordered by step.</param>
/// <param name="Frames">The number of frames: <c>frames/0.png</c> and so on.</param>
public sealed record SimulationFigures(string JobId, IReadOnlyList<string> Names, IReadOnlyList<SimulationPoint> Points, int Frames);
