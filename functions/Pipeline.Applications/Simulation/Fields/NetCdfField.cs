namespace Pipeline.Simulation.Programs;

/// <summary>Selects a field from the variables of a NetCDF file, and decodes it by the CF conventions.</summary>
internal static class NetCdfField
{
    // What the NetCDF library stores in floating-point cells that were never written.
    private const double DefaultFill = 9.969209968386869e36;

    /// <param name="variables">The variables of the file.</param>
    /// <param name="name">The variable; null if the file has only one field.</param>
    /// <param name="index">The index along its first dimension, such as time, if it has more than two.</param>
    /// <exception cref="FormatException">There is no such field.</exception>
    public static FieldData Select(IReadOnlyList<NetCdfVariable> variables, string? name, int? index)
    {
        var bounds = variables.Select(v => v.Attribute("bounds")).OfType<string>().ToHashSet();
        var fields = variables.Where(v => v.Dimensions.Count >= 2 && !bounds.Contains(v.Name)).ToList();
        if (fields.Count == 0)
            throw new FormatException("The file has no numeric variable with two or more dimensions.");
        if (fields.Where(v => name is null || v.Name == name).ToList() is not [var field])
        {
            throw new FormatException($"{(name is null ? "The file has several fields" : $"The file has no field '{name}'")}. "
                + $"Set 'variable' to one of: {string.Join(", ", fields.Take(20).Select(v => v.Name))}.");
        }

        var dimensions = field.Dimensions;
        FieldData.CheckShape(dimensions[^2].Length, dimensions[^1].Length);
        var slices = dimensions.Count > 2 ? dimensions[0].Length : 1;
        var described = $"'{field.Name}' has the dimensions ({string.Join(", ", dimensions.Select(d => $"{d.Name}: {d.Length}"))})";
        if (slices == 0 || dimensions.Skip(1).SkipLast(2).Any(d => d.Length != 1))
            throw new FormatException($"{described}. Save one level of it.");
        if (index is null ? slices > 1 : index >= slices)
            throw new FormatException($"{described}. Set 'index' to a number from 0 to {slices - 1}.");
        var values = Decode(field, dimensions.Count > 2 ? field.ReadSlice(index ?? 0) : field.ReadAll());
        return new FieldData(Axis(variables, dimensions[^2]), Axis(variables, dimensions[^1]), values, field.Attribute("units") as string);
    }

    private static InputAxis Axis(IReadOnlyList<NetCdfVariable> variables, (string Name, long Length) dimension) =>
        variables.FirstOrDefault(v => v.Name == dimension.Name && v.Dimensions is [var only] && only == dimension) is { } axis
            ? new InputAxis(dimension.Name, (int)dimension.Length, Decode(axis, axis.ReadAll()), axis.Attribute("units") as string)
            : new InputAxis(dimension.Name, (int)dimension.Length);

    private static double[] Decode(NetCdfVariable variable, double[] values)
    {
        HashSet<double> missing = [.. Numbers("_FillValue"), .. Numbers("missing_value"), DefaultFill];
        var (scale, offset) = (Numbers("scale_factor").FirstOrDefault(1), Numbers("add_offset").FirstOrDefault(0));
        for (var i = 0; i < values.Length; i++)
            values[i] = missing.Contains(values[i]) ? double.NaN : values[i] * scale + offset;
        return values;

        double[] Numbers(string attribute) => variable.Attribute(attribute) as double[] ?? [];
    }
}
