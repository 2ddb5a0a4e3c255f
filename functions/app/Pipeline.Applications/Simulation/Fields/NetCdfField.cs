using Pipeline.NetCdf;

namespace Pipeline.Simulation.Programs;

/// <summary>Selects a field from the variables of a NetCDF file.</summary>
internal static class NetCdfField
{
    /// <exception cref="FormatException">There is no such field.</exception>
    public static FieldData Select(NetCdfFile file, FieldSelection selection)
    {
        var name = selection.Variable;
        var fields = file.DataVariables().FindAll(v => v.Dimensions.Count >= 2);
        if (fields.Count == 0)
            throw new FormatException("The file has no numeric variable with two or more dimensions.");
        if (fields.Where(v => name is null || v.Name == name).ToList() is not [var field])
        {
            throw new FormatException($"{(name is null ? "The file has several fields" : $"The file has no field '{name}'")}. "
                + $"Set 'variable' to one of: {string.Join(", ", fields.Take(20).Select(v => v.Name))}.");
        }

        var indices = Indices(field, selection);
        var plane = field.Dimensions.Where((_, i) => indices[i] is null).ToList();
        FieldData.CheckShape(plane[0].Length, plane[1].Length);
        var (decoder, rowAxis) = (new NetCdfDecoder(field), Array.IndexOf(indices, null));
        return new FieldData(Axis(file, plane[0]), Axis(file, plane[1]), FieldData.InSlabs(Read), field.Attribute("units") as string);

        double[] Read(Slab cells) => decoder.Read(
            new Slab([.. indices.Select((index, axis) => index is { } only ? (only, 1) : cells.Ranges[axis == rowAxis ? 0 : 1])]));
    }

    // An index for every dimension but the two of the field.
    private static int?[] Indices(NetCdfVariable field, FieldSelection selection)
    {
        var dimensions = field.Dimensions.ToList();
        var indices = new int?[dimensions.Count];
        if (selection.Index is { } first)
        {
            var slices = dimensions.Count > 2 ? dimensions[0].Length : 1;
            if (first >= slices)
                throw Refuse(slices == 0 ? "It has no values." : $"Set 'index' to a number from 0 to {slices - 1}.");
            indices[0] = dimensions.Count > 2 ? first : null;
        }
        foreach (var (name, index) in selection.Indices ?? new Dictionary<string, int>())
        {
            var position = dimensions.FindIndex(d => d.Name == name);
            if (position < 0)
                throw Refuse($"Remove '{name}' from 'indices'.");
            if (indices[position] is not null)
                throw Refuse($"'index' and 'indices' both select along '{name}'. Remove 'index'.");
            indices[position] = index < dimensions[position].Length ? index : throw Refuse($"'{name}' has no index {index}.");
        }

        if (dimensions.Exists(d => d.Length == 0))
            throw Refuse("It has no values.");
        var free = Enumerable.Range(0, indices.Length).Where(i => indices[i] is null).ToList();
        if (free.Count < 2)
            throw Refuse("Leave two of them out of 'indices': the rows and the columns.");
        foreach (var single in free.Where(i => dimensions[i].Length == 1).Take(free.Count - 2))
            indices[single] = 0;
        return free.Where(i => indices[i] is null).SkipLast(2).ToList() switch
        {
            [] => indices,
            [0] => throw Refuse($"Set 'index' to a number from 0 to {dimensions[0].Length - 1}."),
            var open => throw Refuse(
                $"Select all but two, as in \"indices\": {{ {string.Join(", ", open.Select(i => $"\"{dimensions[i].Name}\": 0"))} }}."),
        };

        FormatException Refuse(string advice) =>
            new($"'{field.Name}' has the dimensions ({string.Join(", ", dimensions.Select(d => $"{d.Name}: {d.Length}"))}). {advice}");
    }

    private static InputAxis Axis(NetCdfFile file, (string Name, long Length) dimension)
    {
        var (name, length) = (dimension.Name, (int)dimension.Length);
        return file.Variables.OfType<NumericVariable>().FirstOrDefault(v => v.IsCoordinate && v.Dimensions[0] == dimension) is { } axis
            ? new InputAxis(name, length, new NetCdfDecoder(axis).Read(new Slab([(0, length)])), axis.Attribute("units") as string)
            : new InputAxis(name, length);
    }
}
