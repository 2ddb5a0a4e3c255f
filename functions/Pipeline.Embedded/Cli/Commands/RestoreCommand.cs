using System.CommandLine;
using System.IO.Compression;
using Pipeline.Embedded.Cli.Backups;
using Pipeline.Embedded.EventHubs;
using Pipeline.Storage;
using Pipeline.Streams;

namespace Pipeline.Embedded.Cli.Commands;

/// <summary><c>restore FILE</c>: an app's folder or storage account from a backup.</summary>
internal sealed class RestoreCommand : Verb
{
    // Files are verified here before any of them is in place.
    private const string Staging = ".restore";

    private readonly Argument<string> _file = new("FILE") { Description = "An archive written by 'backup'" };

    public RestoreCommand()
        : base("restore", "Restore a backup into an empty folder or storage account") => Arguments.Add(_file);

    public override IReadOnlyList<(string Line, string Meaning)> Examples =>
        [("restore monday.zip --root restored", "restore into the folder 'restored'; jobs and streams continue when it is served")];

    public override async Task RunAsync(CliContext context, ParseResult parsed)
    {
        var settings = BackupCommand.ReadLocalSettings(context, Name);
        var (root, file) = (context.Settings.Root, Path.GetFullPath(parsed.GetRequiredValue(_file), context.Environment.WorkingFolder));
        if (!File.Exists(file)) throw MissingFile.Of($"There is no file {file}.", file);
        var (target, ct) = (root, context.Interrupted);
        BackupManifest manifest;
        string? jobs = null;
        List<string> paused = [];
        try
        {
            await using var content = PortableFile.OpenRead(file);
            await using var zip = new ZipArchive(content);
            manifest = BackupArchive.ReadManifest(zip);
            AccountRestore? account = null;
            if (AppAccounts.AreIn(settings) && new AppAccounts(settings) is var accounts)
            {
                (target, account) = ($"{accounts.Name} and {root}", new AccountRestore(accounts, manifest));
                await account.EnsureEmptyAsync(ct);
            }

            await RestoreAsync(root, async staging =>
            {
                BackupArchive.Extract(zip, manifest, staging, ct);
                var store = new DirectoryObjectStore(Path.Combine(staging, FolderSnapshot.Store));
                if (manifest.Summarize(file, root).PseudonymKeys == BackupSummary.Excluded) await PseudonymKeys.MarkMissingAsync(store, ct);
                if (!manifest.HasEventHubs() || EventHubsSettings.HasConnection(settings, EventHubServices.ConnectionName))
                    paused = await ShuffledStreams.PauseAsync(store, ct);
                if (account is not null && await account.MoveAsync(staging, ct) is { } moved) jobs = BackupCommand.Describe(moved);
            });
        }
        catch (Exception e) when (AppAccounts.Explain(e, $"restore {file} to {target}") is { } explained)
        {
            throw explained;
        }
        catch (InvalidDataException e)
        {
            throw new CliException(CliFault.InvalidInput(
                $"{file} is truncated, corrupt, or not a backup of this program. {e.Message}", "Nothing was restored. Use another backup."),
                    e);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new CliException(CliFault.InvalidInput($"Cannot restore {file} to {target}: {e.Message}"), e);
        }

        var summary = manifest.Summarize(file, root);
        BackupCommand.Answer(context, summary, $"Restored {file} to {target}", summary.PseudonymKeys switch
        {
            BackupSummary.Included => "Pseudonym keys were restored. Repeat every 'pseudonym forget' since the backup.",
            BackupSummary.Excluded => "The backup has no pseudonym keys. Copy "
                + $"{PseudonymKeys.Container} from the original app's store. "
                + "Until then, nothing is pseudonymised, and 'subject forget' fails.",
            _ => "The app had no pseudonym keys.",
        }, jobs, paused.Count == 0 ? null
            : $"Paused, because their shuffle hub is not restored and may have later messages: {string.Join(", ", paused)}. "
                + "Rewind each before you resume it, unless the original app has not run since the backup.",
            jobs is null ? null : $"Start the first member with 'serve --cluster --root {root}': that folder has the keys and event hubs.",
            "Repeat every 'subject forget' and 'users remove' since the backup. The app continues at the next start.");
    }

    /// <summary>Rejects a folder whose restore was killed: an app would start on a part of its state.</summary>
    /// <exception cref="CliException">It is such a folder.</exception>
    internal static void EnsureComplete(string root)
    {
        if (Directory.Exists(Path.Combine(root, Staging)))
            throw new CliException(CliFault.CannotStart($"A restore into {root} was interrupted.", "Delete the folder and restore again."));
    }

    private static async Task RestoreAsync(string root, Func<string, Task> fill)
    {
        if (RootClaim.Held(root) is not null) throw InUse(root);
        EnsureEmpty(root);
        using var claim = RootClaim.TryTake(root) ?? throw InUse(root);
        EnsureEmpty(root);
        var staging = new DirectoryInfo(Path.Combine(root, Staging));
        if (staging.Exists) PortableFile.DeleteFolder(staging.FullName);
        staging.Create();
        OwnerOnly.Restrict(staging.FullName);
        try
        {
            await fill(staging.FullName);
        }
        catch
        {
            PortableFile.DeleteFolder(staging.FullName);
            throw;
        }

        GitIgnore.EnsureForApp(root);
        foreach (var entry in staging.GetFileSystemInfos()) PortableFile.MoveFolder(entry.FullName, Path.Combine(root, entry.Name));
        staging.Delete();
        DurableFolder.Flush(root);
    }

    // A new volume has 'lost+found'; the others are left by a restore that failed, or by a backup.
    private static void EnsureEmpty(string root)
    {
        if (Directory.Exists(root)
            && Directory.EnumerateFileSystemEntries(root).Any(path =>
                Path.GetFileName(path) is not ("lost+found" or Staging or "app.lock" or "app.json" or "backup.lock" or GitIgnore.FileName)))
        {
            throw new CliException(CliFault.Conflict(
                $"{root} is not empty, and a restore never overwrites.", "Choose a new folder with --root DIR, or move this one aside."));
        }
    }

    private static CliException InUse(string root) =>
        new(CliFault.Conflict($"An app is running on {root}.", "Restore into a new folder with --root DIR."));
}
