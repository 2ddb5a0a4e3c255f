namespace Pipeline.Simulation.Programs;

/// <summary>Which field of a NetCDF file is meant.</summary>
/// <param name="Variable">The variable; null if the file has only one field.</param>
/// <param name="Index">The index along its first dimension, such as time, if it has more than two.</param>
/// <param name="Indices">Indices along dimensions, by their names.</param>
internal sealed record FieldSelection(string? Variable = null, int? Index = null, IReadOnlyDictionary<string, int>? Indices = null);
