namespace Pipeline.Training;

/// <summary>A request to change the number of workers.</summary>
/// <param name="Workers">The number of workers, 1 to 256.</param>
internal sealed record WorkersRequest(int Workers);
