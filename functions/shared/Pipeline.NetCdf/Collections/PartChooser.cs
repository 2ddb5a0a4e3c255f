using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Text;

namespace Pipeline.NetCdf;

/// <summary>What one file adds to a selection.</summary>
/// <param name="File">The file.</param>
/// <param name="Variables">The variables for which it is read. Others are read from it too, but do not decide which files are.</param>
/// <param name="Dimensions">The dimensions along which it is read.</param>
internal sealed record Part(FileHeader File, IReadOnlyList<string> Variables, IReadOnlyList<string> Dimensions)
{
    /// <summary>Equal for parts with the same variables.</summary>
    public string Layer => string.Join('\n', Variables);

    public bool Has(string dimension) => Dimensions.Contains(dimension);

    public Axis this[string dimension] => File.Axes[dimension];

    /// <summary>Equal for parts with the same coordinates along some dimensions.</summary>
    public string IdentityOf(IEnumerable<string> dimensions) =>
        string.Join('\n', dimensions.Select(dimension => Has(dimension) ? this[dimension].Identity : ""));
}

/// <summary>Finds the files from which some columns are read.</summary>
internal sealed class PartChooser(IReadOnlyList<FileHeader> files, IReadOnlyList<string> dimensions, Func<FileLocation, NetCdfFile> open)
{
    private readonly Dictionary<FileHeader, Part> _parts = [];

    /// <summary>Whether a variable that several files repeat is read from each of them.</summary>
    public bool KeepsCopies { get; init; }

    /// <summary>What <see cref="Choose"/> has assumed.</summary>
    public List<string> Warnings { get; } = [];

    /// <param name="wanted">The columns. The earlier ones decide first.</param>
    /// <exception cref="NetCdfException">The dimensions of a variable differ between files.</exception>
    public List<Part> Choose(IEnumerable<CollectionColumn> wanted)
    {
        var variables = wanted.Select(column => column.Variable).OfType<VariableHeader>()
            .Where(variable => variable.Role != VariableRole.Coordinate).ToList();
        var isHelper = variables.ToLookup(variable => variable.Role == VariableRole.Data && SubjectsOf(variable).Count > 1);
        foreach (var variable in isHelper[false].Where(variable => !ComesAlong(variable))) AddHolders(variable, HoldersOf(variable));
        foreach (var variable in isHelper[true].Where(variable => !_parts.Keys.Any(file => file.Variables.ContainsKey(variable.Name))))
        {
            var subject = SubjectsOf(variable)[0];
            AddHolders(variable, HoldersOf(variable).FindAll(file => file.Subject == subject));
            Warnings.Add($"The files of several variables have '{variable.Name}'. It is read from those of '{subject}', and not compared.");
        }

        foreach (var dimension in dimensions.Where(name => !_parts.Values.Any(part => part.Has(name)))) AddDimension(dimension);
        var parts = files.Where(_parts.ContainsKey).Select(file => _parts[file]).ToList();
        return KeepsCopies ? parts : WithoutCopies(parts);
    }

    private List<FileHeader> HoldersOf(VariableHeader variable) => [.. files.Where(file => file.Variables.ContainsKey(variable.Name))];

    // The variables after which its files are named, its own name first. One that lies in both pr.nc and tas.nc does not make them members.
    private List<string> SubjectsOf(VariableHeader variable)
    {
        var subjects = HoldersOf(variable).ConvertAll(file => file.Subject);
        return subjects.Contains(null) ? [] : [.. subjects.OfType<string>().Distinct().OrderBy(subject => subject != variable.Name)];
    }

    // Cell areas or bounds lie in the files of many variables. Those of the chosen files are meant.
    private bool ComesAlong(VariableHeader variable) => _parts.Values.Any(part => part.File.Variables.ContainsKey(variable.Name)
        && (variable.Role != VariableRole.Data || variable.Dimensions.Count < part.Dimensions.Count));

    private void AddHolders(VariableHeader variable, List<FileHeader> holders)
    {
        foreach (var file in holders)
        {
            var own = file.Variables[variable.Name].Dimensions;
            if (!own.ToHashSet().SetEquals(variable.Dimensions))
            {
                throw new NetCdfException(
                    $"'{variable.Name}' has the dimensions ({string.Join(", ", variable.Dimensions)}) in '{holders[0].Name}', but "
                    + $"({string.Join(", ", own)}) in '{file.Name}'. Choose the files of one kind with a glob.");
            }

            var part = _parts.GetValueOrDefault(file) ?? new Part(file, [], []);
            _parts[file] = new Part(file, [.. part.Variables.Union([variable.Name])], [.. part.Dimensions.Union(own)]);
        }
    }

    private void AddDimension(string dimension)
    {
        var chosen = _parts.Values.Where(part => part.File.Axes.ContainsKey(dimension)).ToList();
        if (chosen.Count == 0)
            chosen = [.. files.Where(file => file.Axes.ContainsKey(dimension)).Select(file => new Part(file, [], []))];
        foreach (var part in chosen) _parts[part.File] = part with { Dimensions = [.. part.Dimensions, dimension] };
    }

    // Each file of a series repeats its grid, and often a mask or the cells' areas. These count once if their values are equal.
    private List<Part> WithoutCopies(List<Part> parts)
    {
        var copies = parts.Where(MayBeCopy).GroupBy(part => (part.Layer, part.IdentityOf(dimensions))).Where(same => same.Count() > 1)
            .SelectMany(same => CopiesAmong([.. same])).ToList();
        var variables = copies.SelectMany(part => part.Variables.Where(name => part.File.Variables[name].Role != VariableRole.Bounds));
        Warnings.AddRange(variables.Distinct().Select(name =>
            $"Several files have equal values of '{name}', which count once. To get those of each file, name the column 'file'."));
        return [.. parts.Except(copies)];
    }

    // Where only some files are equal, as two stations at one latitude are, that is chance.
    private IEnumerable<Part> CopiesAmong(List<Part> parts)
    {
        var hashes = parts.ToDictionary(part => part.File, HashOfValues);
        return AreEqual(parts) ? parts.Skip(1) : parts.GroupBy(Members.WithoutPeriod).Where(AreEqual).SelectMany(series => series.Skip(1));

        bool AreEqual(IEnumerable<Part> some) => some.DistinctBy(part => hashes[part.File]).Count() == 1;
    }

    // Without any coordinates, nothing shows that two files have the same cells. Each file may be one profile of a float.
    private static bool MayBeCopy(Part part)
    {
        var isOnGrid = part.Dimensions.Count > 0 && part.Dimensions.All(name => part[name].HasCoordinates);
        var isOfSeries = part.File.Axes.Any(axis => axis.Value.HasCoordinates && !part.Has(axis.Key));
        return (isOnGrid || isOfSeries) && part.Variables.All(name => IsConstant(part.File, part.File.Variables[name]));
    }

    private static bool IsConstant(FileHeader file, VariableHeader variable) => variable.Role != VariableRole.Data
        || (variable.Dimensions.Count < file.Main.Dimensions.Count && !variable.Dimensions.Any(name => file.Axes[name].IsTime));

    private string HashOfValues(Part part)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        using var file = part.Variables.Count == 0 ? null : NetCdfException.Of(part.File.Location, () => open(part.File.Location));
        foreach (var variable in part.Variables.Select(name => file!.Variables.First(own => own.Name == name)))
        {
            // Equal numbers of days since different dates are different times.
            hash.AppendData(Encoding.UTF8.GetBytes($"{part.File.Variables[variable.Name].Units}"));
            long[] shape = [.. variable.Dimensions.Select(dimension => dimension.Length)];
            foreach (var slab in new Tile(shape, Tile.SlabShapeFor(shape, new long[shape.Length]), []).CutSlabs())
                hash.AppendData(NetCdfException.Of(part.File.Location, () => BytesOf(variable, slab)));
        }

        return Convert.ToHexString(hash.GetHashAndReset());
    }

    private static byte[] BytesOf(NetCdfVariable variable, Slab slab)
    {
        if (variable is TextVariable text) return Encoding.UTF8.GetBytes(string.Join('\0', text.Read(slab)));
        var values = Array.ConvertAll(new CfValues((NumericVariable)variable).ReadFloats(slab, n => n), n => n ?? double.NaN);
        return MemoryMarshal.AsBytes(values.AsSpan()).ToArray();
    }
}
