using System.Formats.Tar;
using System.Security.Cryptography;
using System.Text.RegularExpressions;
using Pipeline.Storage;

namespace Pipeline.Commands;

/// <summary>
/// Files of a job, as a plain tar file in a dataset's folder, from which each task reads its ranges. It is named after its checksum,
/// so that nobody can change the program of another's schedule.
/// </summary>
internal static partial class Bundle
{
    private const int MaxEntries = 2 * CommandFields.MaxTasks;

    /// <summary>The checksum in a bundle's path; null if it is no such path.</summary>
    public static string? ChecksumOf(string path) => Name().Match(path) is { Success: true } match ? match.Groups[1].Value : null;

    /// <summary>Lists a bundle's files.</summary>
    /// <exception cref="InvalidDataException">It is no tar file of regular files with relative paths.</exception>
    public static async Task<List<InputFile>> ListAsync(IObjectStore store, ObjectInfo bundle, CancellationToken ct)
    {
        var files = new List<InputFile>();
        await using var tar = new TarReader(new ObjectStream(store, bundle));
        try
        {
            while (await tar.GetNextEntryAsync(copyData: false, ct) is { } entry)
            {
                if (entry.EntryType == TarEntryType.Directory)
                    continue;
                if (FileGlob.Fault(entry.Name) is not null || entry.DataOffset + entry.Length > bundle.Length
                    || entry.EntryType is not (TarEntryType.RegularFile or TarEntryType.V7RegularFile))
                    throw new InvalidDataException($"'{entry.Name}' is no regular file within the working folder.");
                if (files.Count == MaxEntries)
                    throw new InvalidDataException($"It has more than {MaxEntries:N0} files.");
                files.Add(new InputFile(FileGlob.Normalize(entry.Name), bundle, entry.DataOffset, entry.Length)
                {
                    IsExecutable = entry.Mode.HasFlag(UnixFileMode.UserExecute),
                });
            }
        }
        catch (Exception e) when (e is EndOfStreamException or FormatException or OverflowException or ArgumentException
            or NotSupportedException or InvalidOperationException)
        {
            throw new InvalidDataException("It is no complete tar file.", e);
        }
        return files;
    }

    /// <exception cref="CommandException">Its content is not what its name says.</exception>
    public static async Task VerifyAsync(IObjectStore store, ObjectInfo bundle, CancellationToken ct)
    {
        await using var content = new ObjectStream(store, bundle, aheadBytes: 4 << 20);
        if (Convert.ToHexStringLower(await SHA256.HashDataAsync(content, ct)) != ChecksumOf(bundle.Path))
            throw new CommandException(
                $"The bundle '{bundle.Path}' does not have the checksum in its name.", "Delete it, and submit again.");
    }

    [GeneratedRegex(@"^[A-Za-z0-9][\w-]{0,99}/([0-9a-f]{64})\.dat\z")]
    private static partial Regex Name();
}
