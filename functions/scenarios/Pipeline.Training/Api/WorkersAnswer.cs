namespace Pipeline.Training;

/// <summary>The response to a request to change the number of workers.</summary>
/// <param name="Id">The job.</param>
/// <param name="Workers">The number of workers from the next checkpoint on.</param>
internal sealed record WorkersAnswer(string Id, int Workers);
