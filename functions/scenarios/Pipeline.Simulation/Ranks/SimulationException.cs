namespace Pipeline.Simulation.Ranks;

/// <summary>A program or its input is wrong in a way that trying again cannot heal.</summary>
public sealed class SimulationException : Exception
{
    /// <summary>Makes the exception.</summary>
    public SimulationException(string message)
        : base(message)
    {
    }

    /// <summary>Makes the exception.</summary>
    /// <param name="message">What is wrong.</param>
    /// <param name="advice">What to do about it.</param>
    public SimulationException(string message, string advice)
        : base(message) => Advice = advice;

    /// <summary>What to do about it; null where the message says so itself.</summary>
    public string? Advice { get; }
}
