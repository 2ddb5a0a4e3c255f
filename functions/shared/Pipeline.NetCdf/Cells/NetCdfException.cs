using System.Globalization;

namespace Pipeline.NetCdf;

/// <summary>Files cannot be read as the table that was asked for. The message says why, and what to do.</summary>
/// <param name="message">The message.</param>
/// <param name="file">The file that is corrupt; null if the files do not go together.</param>
/// <param name="cause">The error of reading that file.</param>
internal sealed class NetCdfException(string message, FileLocation? file = null, Exception? cause = null) : FormatException(message, cause)
{
    private const int MaxNames = 20;

    public FileLocation? File => file;

    /// <summary>Names in quotes, for a message.</summary>
    public static string Quote(IEnumerable<string> names)
    {
        var all = names.ToList();
        var more = all.Count > MaxNames ? string.Create(CultureInfo.InvariantCulture, $" and {all.Count - MaxNames:N0} more") : "";
        return string.Join(", ", all.Take(MaxNames).Select(name => $"'{name}'")) + more;
    }

    /// <summary>Runs a read, and blames a file for its errors.</summary>
    public static T Of<T>(FileLocation file, Func<T> read)
    {
        try
        {
            return read();
        }
        catch (FormatException e) when (e is not NetCdfException)
        {
            throw new NetCdfException(e.Message, file, e);
        }
    }
}
