using System.Text.RegularExpressions;

namespace Pipeline.Storage.NetCdf;

/// <summary>An open NetCDF file of any version. Its variables read from the stream, one at a time.</summary>
internal sealed partial class NetCdfFile(IReadOnlyList<NetCdfVariable> variables, IDisposable? reader = null) : IDisposable
{
    /// <summary>Follows a file's own extension if it is uploaded as a table, and not stored for programs: <c>air.nc.cells</c>.</summary>
    public const string TableExtension = ".cells";

    private const string Conversion = "Convert it to NetCDF, for instance in Python: xarray.";
    private const string GribAdvice = $"GRIB is not supported. {Conversion}open_dataset(PATH, engine='cfgrib').to_netcdf('out.nc').";
    private const string ZarrAdvice = $"Zarr is not supported. {Conversion}open_zarr(PATH).to_netcdf('out.nc').";

    public IReadOnlyList<NetCdfVariable> Variables => variables;

    /// <summary>The groups below the root, which are not read.</summary>
    public IReadOnlyList<string> Groups { get; init; } = [];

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
    /// <exception cref="FormatException">It is corrupt, or of a related format.</exception>
    public static NetCdfFile? TryOpen(Stream content)
    {
        var start = new byte[4];
        content.Position = 0;
        content.ReadAtLeast(start, start.Length, throwOnEndOfStream: false);
        content.Position = 0;
        if (start.SequenceEqual("GRIB"u8)) throw new FormatException(GribAdvice);
        if (start.StartsWith("PK"u8)) throw new FormatException("It is a zip archive, whatever its name says. Extract it.");
        if (ClassicNetCdfReader.Matches(start)) return new NetCdfFile(new ClassicNetCdfReader(content, start[3]).Read());
        return NetCdf4Reader.Matches(start) ? NetCdf4Reader.Open(content) : null;
    }

    /// <summary>The numeric variables that are neither coordinates nor their bounds.</summary>
    public List<NumericVariable> DataVariables()
    {
        var numeric = variables.OfType<NumericVariable>().ToList();
        var bounds = numeric.Select(variable => variable.Attribute("bounds")).OfType<string>().ToHashSet();
        return numeric.FindAll(variable => !variable.IsCoordinate && !bounds.Contains(variable.Name));
    }

    public void Dispose() => reader?.Dispose();

    [GeneratedRegex(@"\.nc4?(\.gz)?$", RegexOptions.IgnoreCase)]
    private static partial Regex Extension();

    [GeneratedRegex(@"\.gri?b[12]?(\.gz)?$", RegexOptions.IgnoreCase)]
    private static partial Regex GribName();

    [GeneratedRegex(@"\.zarr(\.zip)?($|[/\\])|(^|[/\\])(zarr\.json|\.zarray|\.zgroup)$", RegexOptions.IgnoreCase)]
    private static partial Regex ZarrName();
}
