namespace Pipeline.NetCdf;

/// <summary>What a variable is to its file.</summary>
internal enum VariableRole
{
    Data,

    /// <summary>It has one dimension, of its own name.</summary>
    Coordinate,

    /// <summary>Another variable lists it in its attribute <c>coordinates</c>, as the latitudes of a curvilinear grid.</summary>
    AuxiliaryCoordinate,
    Bounds,
}

/// <summary>A variable without its values.</summary>
internal sealed record VariableHeader(string Name, IReadOnlyList<string> Dimensions, ValueKind Kind, VariableRole Role, double Cells)
{
    /// <inheritdoc cref="NetCdfVariable.Chunk"/>
    public IReadOnlyList<long> Chunk { get; init; } = [];

    /// <inheritdoc cref="NetCdfVariable.Group"/>
    public string Group { get; init; } = "";

    public string? Units { get; init; }

    public string? LongName { get; init; }

    /// <summary>The calendar of its times, if the file names one.</summary>
    public string? Calendar { get; init; }

    /// <summary>What reading it changes or leaves undone; null for nothing.</summary>
    public string? Warning { get; init; }
}
