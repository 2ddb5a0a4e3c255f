namespace Pipeline.Simulation.Programs;

/// <summary>A field of a shallow-water run at its start.</summary>
internal enum FlowField
{
    Ground,
    Surface,
    Eastward,
    Northward,
}

/// <summary>The initial state and the ground of a shallow-water run, in metres and seconds. Angles are in radians.</summary>
internal interface IShallowWaterFlow
{
    /// <summary>The max wind speed at the start.</summary>
    double Speed { get; }

    /// <summary>The max depth at the start.</summary>
    double Level { get; }

    /// <summary>Whether the initial state is the exact solution at all times.</summary>
    bool IsSteady { get; }

    double Coriolis(double longitude, double latitude);

    /// <summary>A field as a function of longitude and latitude, at least where the given ones cross.</summary>
    Func<double, double, double> Near(FlowField field, IEnumerable<double> longitudes, IEnumerable<double> latitudes);
}
