using System.Globalization;

namespace Pipeline.NetCdf;

/// <summary>A column that a query of a collection may name.</summary>
/// <param name="Cell">Its name, its source, and its type in the first file that has it.</param>
/// <param name="Variable">Its variable in that file; null for indices, and for the file's name.</param>
internal sealed record CollectionColumn(LayoutColumn Cell, VariableHeader? Variable)
{
    public string Name => Cell.Name;

    /// <summary>How the files name it. That differs from <see cref="Name"/> where SQL could not tell two names apart.</summary>
    public string Spelling => IsStored ? Cell.Source : Name;

    /// <summary>Whether it is a variable or a dimension, and not derived from them.</summary>
    public bool IsStored => Cell.Origin is ColumnOrigin.Variable or ColumnOrigin.Dimension;

    /// <summary>Whether it only says where a cell is.</summary>
    public bool IsLabel => Cell.Origin != ColumnOrigin.Variable || Variable!.Role == VariableRole.AuxiliaryCoordinate;

    public IReadOnlyList<string> Dimensions => Cell.Origin == ColumnOrigin.Dimension ? [Cell.Source] : Variable?.Dimensions ?? [];
}

/// <summary>Names the columns of a collection.</summary>
internal static class CollectionColumns
{
    private static readonly StringComparer s_sql = StringComparer.OrdinalIgnoreCase;

    /// <summary>The dimensions, the other variables, the parts of the time, and the file's name.</summary>
    public static List<CollectionColumn> Of(IReadOnlyList<FileHeader> files)
    {
        var variables = files.SelectMany(file => file.Variables.Values).ToLookup(variable => variable.Role == VariableRole.Coordinate);
        var coordinates = variables[true].DistinctBy(variable => variable.Name).ToDictionary(variable => variable.Name);
        var dimensions = files.SelectMany(file => file.Axes.Keys).Distinct()
            .Select(name => Stored(name, ColumnOrigin.Dimension, coordinates.GetValueOrDefault(name)));
        var others = variables[false].DistinctBy(variable => variable.Name).Select(one => Stored(one.Name, ColumnOrigin.Variable, one));
        var columns = WithDistinctNames([.. dimensions, .. others]);
        var taken = columns.SelectMany(column => new[] { column.Name, column.Spelling }).ToHashSet(s_sql);
        if (TimeAmong(columns) is { } time)
        {
            (string Name, ColumnOrigin Origin)[] parts =
                [("year", ColumnOrigin.Year), ("month", ColumnOrigin.Month), ("day", ColumnOrigin.Day)];
            columns.AddRange(parts.Where(part => taken.Add(part.Name))
                .Select(part => new CollectionColumn(new(part.Name, part.Origin, time.Name, ValueKind.Integer), time)));
        }

        columns.Add(new CollectionColumn(
            new(taken.Add("file") ? "file" : Numbered("file", taken), ColumnOrigin.File, "", ValueKind.String), null));
        return columns;
    }

    private static CollectionColumn Stored(string name, ColumnOrigin origin, VariableHeader? variable) =>
        new(new LayoutColumn(name, origin, name, variable?.Kind ?? ValueKind.Integer), variable);

    // If one of 'precip' and 'PRECIP' kept its name, SQL would take it for both.
    private static List<CollectionColumn> WithDistinctNames(List<CollectionColumn> columns)
    {
        var counts = columns.CountBy(column => column.Name, s_sql).ToDictionary(s_sql);
        var taken = counts.Keys.ToHashSet(s_sql);
        return columns.ConvertAll(column =>
            counts[column.Name] == 1 ? column : column with { Cell = column.Cell with { Name = Numbered(column.Name, taken) } });
    }

    private static string Numbered(string name, HashSet<string> taken) =>
        Enumerable.Range(1, taken.Count + 1).Select(number => string.Create(CultureInfo.InvariantCulture, $"{name}_{number}"))
            .First(taken.Add);

    // The one called time, or else the only dimension of times.
    private static VariableHeader? TimeAmong(List<CollectionColumn> columns)
    {
        var times = columns.Where(column => column.Cell.Kind.IsTime()).Select(column => column.Variable!).ToList();
        return times.Find(time => s_sql.Equals(time.Name, "time"))
            ?? (times.FindAll(time => time.Role == VariableRole.Coordinate) is [var only] ? only : null);
    }
}
