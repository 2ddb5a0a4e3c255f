namespace Pipeline.Simulation.Programs;

/// <summary>The initial state and the ground of a shallow-water run, in metres and seconds. Angles are in radians.</summary>
internal interface IShallowWaterFlow
{
    /// <summary>The max wind speed at the start.</summary>
    double Speed { get; }

    /// <summary>The max depth at the start.</summary>
    double Level { get; }

    /// <summary>Whether the initial state is the exact solution at all times.</summary>
    bool IsSteady { get; }

    double Eastward(double longitude, double latitude);

    double Northward(double longitude, double latitude);

    double Surface(double longitude, double latitude);

    double Coriolis(double longitude, double latitude);

    double Ground(double longitude, double latitude);
}
