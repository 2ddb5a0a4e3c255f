using System.Text.RegularExpressions;

namespace Pipeline.NetCdf;

/// <summary>An open NetCDF file of any version. Its variables read from the stream, one at a time.</summary>
internal sealed partial class NetCdfFile(IReadOnlyList<NetCdfVariable> stored, IDisposable? reader = null) : IDisposable
{
    /// <summary>Follows a file's own extension if it is uploaded as a table, and not stored for programs: <c>air.nc.cells</c>.</summary>
    public const string TableExtension = ".cells";

    private const string Conversion = "Convert it to NetCDF, for instance in Python: xarray.";
    private const string GribAdvice = $"GRIB is not supported. {Conversion}open_dataset(PATH, engine='cfgrib').to_netcdf('out.nc').";
    private const string ZarrAdvice = $"Zarr is not supported. {Conversion}open_zarr(PATH).to_netcdf('out.nc').";

    public IReadOnlyList<NetCdfVariable> Variables { get; } = WithStrings(stored);

    /// <summary>The stream, if closing the file closes that too.</summary>
    public Stream? Owned { get; set; }

    /// <summary>Whether a file is one, by its name. It may be in gzip.</summary>
    public static bool Is(string path) => Extension().IsMatch(path);

    public static bool IsTable(string path) =>
        path.EndsWith(TableExtension, StringComparison.Ordinal) && Is(path[..^TableExtension.Length]);

    /// <summary>How to convert a file of a related format, by its path; null for other files.</summary>
    public static string? ConversionAdvice(string path)
    {
        if (GribName().IsMatch(path)) return GribAdvice;
        return ZarrName().IsMatch(path) ? ZarrAdvice : null;
    }

    /// <summary>Opens a file by its content; null if that is of an unknown format.</summary>
    /// <param name="content">The file, which must be seekable.</param>
    /// <param name="isOfStream">Tells the errors of the stream, which pass unchanged, from those of a corrupt file.</param>
    /// <exception cref="FormatException">It is corrupt, or of a related format.</exception>
    public static NetCdfFile? TryOpen(Stream content, Predicate<Exception> isOfStream)
    {
        var start = new byte[4];
        content.Position = 0;
        content.ReadAtLeast(start, start.Length, throwOnEndOfStream: false);
        content.Position = 0;
        if (start.SequenceEqual("GRIB"u8)) throw new FormatException(GribAdvice);
        if (start.StartsWith("PK"u8)) throw new FormatException("It is a zip archive, whatever its name says. Extract it.");
        if (ClassicNetCdfReader.Matches(start)) return new NetCdfFile(new ClassicNetCdfReader(content, start[3]).Read());
        return NetCdf4Reader.Matches(start) ? new NetCdf4Reader(isOfStream).Open(content) : null;
    }

    /// <summary>The numeric variables of the root group that are neither coordinates nor their bounds.</summary>
    public List<NumericVariable> DataVariables()
    {
        var numeric = Variables.OfType<NumericVariable>().Where(variable => variable.Group.Length == 0).ToList();
        var bounds = numeric.Select(variable => variable.Attribute("bounds")).OfType<string>().ToHashSet();
        return numeric.FindAll(variable => !variable.IsCoordinate && !bounds.Contains(variable.Name));
    }

    public void Dispose()
    {
        reader?.Dispose();
        Owned?.Dispose();
    }

    // As in xarray, a dimension runs along the characters of strings if it is the last of every variable that has it, and all are text.
    private static List<NetCdfVariable> WithStrings(IReadOnlyList<NetCdfVariable> variables)
    {
        var ofCells = variables.SelectMany(one => one is CharVariable { IsCoordinate: false } ? one.Dimensions.SkipLast(1) : one.Dimensions)
            .Select(dimension => dimension.Name).ToHashSet();
        return
        [
            .. variables.Select(one => one is CharVariable chars
                ? chars.ToText(joinsLast: chars.Dimensions is [.., var last] && !ofCells.Contains(last.Name)) : one),
        ];
    }

    [GeneratedRegex(@"\.(nc4?|cdf)(\.gz)?$", RegexOptions.IgnoreCase)]
    private static partial Regex Extension();

    [GeneratedRegex(@"\.gri?b[12]?(\.gz)?$", RegexOptions.IgnoreCase)]
    private static partial Regex GribName();

    [GeneratedRegex(@"\.zarr(\.zip)?($|[/\\])|(^|[/\\])(zarr\.json|\.zarray|\.zgroup)$", RegexOptions.IgnoreCase)]
    private static partial Regex ZarrName();
}
