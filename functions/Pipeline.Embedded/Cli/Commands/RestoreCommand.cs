using System.CommandLine;
using System.IO.Compression;
using Pipeline.Embedded.Cli.Backups;
using Pipeline.Storage;

namespace Pipeline.Embedded.Cli.Commands;

/// <summary><c>restore FILE</c>: an app's folder from a backup.</summary>
internal sealed class RestoreCommand : Verb
{
    // Files are verified here before any of them is in place.
    private const string Staging = ".restore";

    private readonly Argument<string> _file = new("FILE") { Description = "An archive written by 'backup'" };

    public RestoreCommand()
        : base("restore", "Restore a backup into a new or empty folder") => Arguments.Add(_file);

    public override IReadOnlyList<(string Line, string Meaning)> Examples =>
        [("restore monday.zip --root restored", "restore into the folder 'restored'; jobs and streams continue when it is served")];

    public override Task RunAsync(CliContext context, ParseResult parsed)
    {
        BackupCommand.ReadLocalSettings(context, Name);
        var (root, file) = (context.Settings.Root, Path.GetFullPath(parsed.GetRequiredValue(_file), context.Environment.WorkingFolder));
        if (!File.Exists(file)) throw MissingFile.Of($"There is no file {file}.", file);
        BackupManifest manifest;
        try
        {
            using var zip = ZipFile.OpenRead(file);
            manifest = BackupArchive.ReadManifest(zip);
            Restore(zip, manifest, root, context.Interrupted);
        }
        catch (InvalidDataException e)
        {
            throw new CliException(CliFault.InvalidInput(
                $"{file} is truncated, corrupt, or not a backup of this program. {e.Message}", "Nothing was restored. Use another backup."),
                    e);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new CliException(CliFault.InvalidInput($"Cannot restore {file} to {root}: {e.Message}"), e);
        }

        var summary = manifest.Summarize(file, root);
        BackupCommand.Answer(context, summary, $"Restored {file} to {root}", summary.PseudonymKeys switch
        {
            BackupSummary.Included => "Pseudonym keys were restored. Repeat every 'pseudonym forget' since the backup.",
            BackupSummary.Excluded => "The backup has no pseudonym keys. Before the first start, copy the folder "
                + $"{FolderSnapshot.Store}/{PseudonymKeys.Container} from the original app. "
                + "Without it, new rows get different pseudonyms, and 'subject forget' cannot find the restored ones.",
            _ => "The app had no pseudonym keys.",
        }, "Repeat every 'subject forget' and 'users remove' since the backup. Jobs and streams continue at the next start.");
        return Task.CompletedTask;
    }

    /// <summary>Rejects a folder whose restore was killed: an app would start on a part of its state.</summary>
    /// <exception cref="CliException">It is such a folder.</exception>
    internal static void EnsureComplete(string root)
    {
        if (Directory.Exists(Path.Combine(root, Staging)))
            throw new CliException(CliFault.CannotStart($"A restore into {root} was interrupted.", "Delete the folder and restore again."));
    }

    private static void Restore(ZipArchive zip, BackupManifest manifest, string root, CancellationToken ct)
    {
        if (RootClaim.Held(root) is not null) throw InUse(root);
        EnsureEmpty(root);
        using var claim = RootClaim.TryTake(root) ?? throw InUse(root);
        EnsureEmpty(root);
        var staging = new DirectoryInfo(Path.Combine(root, Staging));
        if (staging.Exists) staging.Delete(recursive: true);
        staging.Create();
        OwnerOnly.Restrict(staging.FullName);
        try
        {
            BackupArchive.Extract(zip, manifest, staging.FullName, ct);
        }
        catch
        {
            staging.Delete(recursive: true);
            throw;
        }

        foreach (var entry in staging.GetFileSystemInfos()) Directory.Move(entry.FullName, Path.Combine(root, entry.Name));
        staging.Delete();
        DurableFolder.Flush(root);
    }

    // A new volume has 'lost+found'; the others are left by a restore that failed.
    private static void EnsureEmpty(string root)
    {
        if (Directory.Exists(root)
            && Directory.EnumerateFileSystemEntries(root).Any(path =>
                Path.GetFileName(path) is not ("lost+found" or Staging or "app.lock" or "app.json")))
        {
            throw new CliException(CliFault.Conflict(
                $"{root} is not empty, and a restore never overwrites.", "Choose a new folder with --root DIR, or move this one aside."));
        }
    }

    private static CliException InUse(string root) =>
        new(CliFault.Conflict($"An app is running on {root}.", "Restore into a new folder with --root DIR."));
}
