using System.CommandLine;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.Configuration;
using Pipeline.Embedded.Cli.Backups;
using Pipeline.Embedded.Cli.Rendering;
using Pipeline.Embedded.Durable;
using Pipeline.Embedded.Hosting;
using Pipeline.Storage;
using Pipeline.Streams;

namespace Pipeline.Embedded.Cli.Commands;

/// <summary><c>backup FILE</c>: a consistent copy of the app's folder or storage account, also while it is served.</summary>
internal sealed class BackupCommand : Verb
{
    private readonly Argument<string> _file = new("FILE") { Description = "The zip archive to write" };
    private readonly Option<bool> _force = new("--force") { Description = "Overwrite FILE if it exists" };

    private readonly Option<bool> _pseudonymKeys = new("--pseudonym-keys")
    {
        Description = "Include the pseudonym keys. The backup can then identify people who are forgotten later",
    };

    public BackupCommand()
        : base("backup", "Write a consistent copy of the app's folder or storage account to an archive, also while it is running")
    {
        Arguments.Add(_file);
        Options.Add(_pseudonymKeys);
        Options.Add(_force);
    }

    public override IReadOnlyList<(string Line, string Meaning)> Examples =>
        [("backup monday.zip", "back up datasets, jobs, streams, event hubs and keys")];

    public override async Task RunAsync(CliContext context, ParseResult parsed)
    {
        var settings = ReadLocalSettings(context, Name);
        var (root, file) = (context.Settings.Root, Path.GetFullPath(parsed.GetRequiredValue(_file), context.Environment.WorkingFolder));
        var store = Path.Combine(root, FolderSnapshot.Store);
        if (!AppAccounts.AreIn(settings) && !Directory.Exists(store))
        {
            throw new CliException(CliFault.NotFound($"There is nothing to back up: {root} has no folder '{FolderSnapshot.Store}'.",
                "Specify the app's folder with --root DIR. If its data is in a storage account, set AzureWebJobsStorage."));
        }

        if (file.StartsWith(Path.TrimEndingDirectorySeparator(root) + Path.DirectorySeparatorChar, StringComparison.Ordinal))
            throw new CliException(CliFault.Usage($"{file} is inside the folder being backed up.", "Write it elsewhere."));
        if (Directory.Exists(file) || !Directory.Exists(Path.GetDirectoryName(file)))
            throw new CliException(CliFault.InvalidInput($"Cannot write {file}.", "Specify a file in an existing folder."));
        if (File.Exists(file) && !parsed.GetValue(_force))
            throw new CliException(CliFault.Conflict($"{file} already exists.", "Choose another name, or overwrite it with --force."));

        var partial = $"{file}.{Guid.NewGuid():n}.partial";
        var (source, shuffleHub, withKeys) = (root, new HubSlots(settings).ShuffleHub, parsed.GetValue(_pseudonymKeys));
        BackupManifest manifest;
        AccountSnapshot? account = null;
        try
        {
            if (AppAccounts.AreIn(settings) && new AppAccounts(settings) is var accounts)
                (source, account) = (accounts.Name, new AccountSnapshot(accounts, root, context.Time));
            using (var target = OwnerOnly.CreateFile(partial))
            using (var snapshot = await (account is null
                ? FolderSnapshot.TakeAsync(root, shuffleHub, withKeys, context.Interrupted)
                : FolderSnapshot.TakeAsync(root, empty => account.FillAsync(empty, shuffleHub, withKeys, context.Interrupted))))
            {
                var usesPseudonyms = account?.UsesPseudonyms ?? Directory.Exists(Path.Combine(store, PseudonymKeys.Container));
                manifest = BackupArchive.Write(snapshot, context.Time.GetUtcNow(), usesPseudonyms, target, context.Interrupted);
                target.Flush(flushToDisk: true);
            }

            if (parsed.GetValue(_force)) PortableFile.Replace(partial, file);
            else PortableFile.Move(partial, file);
            DurableFolder.Flush(Path.GetDirectoryName(file)!);
        }
        catch (Exception e) when (AppAccounts.Explain(e, $"back up {source}") is { } explained)
        {
            throw explained;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or SqliteException)
        {
            throw new CliException(CliFault.InvalidInput($"Cannot back up {source} to {file}: {e.Message}",
                "Run it as the user who runs the app, and check the free space on both disks."), e);
        }
        finally
        {
            if (File.Exists(partial)) PortableFile.Delete(partial);
        }

        var summary = manifest.Summarize(file, root);
        Answer(context, summary, $"Backed up {source} to {file}", summary.PseudonymKeys switch
        {
            BackupSummary.Included =>
                "Pseudonym keys are included: this backup can identify people who are forgotten later. Limit its lifetime.",
            BackupSummary.Excluded => "Pseudonym keys are not included, so this backup cannot undo 'pseudonym forget'. "
                + "If they are lost, new rows get different pseudonyms. To include them, pass --pseudonym-keys.",
            _ => "The app has no pseudonym keys.",
        }, account is null ? null : Describe(account.Jobs),
            "The archive contains the app's data and access keys, unencrypted. Settings are not included.");
    }

    /// <summary>Says what has become of the jobs that were moved between task hubs.</summary>
    internal static string Describe(IReadOnlyList<InstanceRow> jobs) =>
        $"The job list has {Shown.Count(jobs.Count, "job")}." + (jobs.Count(JobList.IsInterrupted) is > 0 and var interrupted
            ? $" It shows {interrupted:N0} as failed that had not ended at the time of a backup: check their output, then restart them."
            : "");

    /// <summary>The settings of an app that keeps everything in its folder, or in storage accounts.</summary>
    /// <exception cref="CliException">It is remote, or its store is in another folder.</exception>
    internal static IConfiguration ReadLocalSettings(CliContext context, string command)
    {
        if (context.Settings.Url is not null)
        {
            throw new CliException(CliFault.Usage($"{command} works on a folder of this machine or a storage account, not over HTTP.",
                "Instead of --url or PIPELINE_URL, use --root DIR on the app's machine, or set AzureWebJobsStorage."));
        }

        var settings = new ConfigurationManager();
        try
        {
            HostConfiguration.Fill(settings, context.Settings.App);
        }
        catch (EmbeddedHostException e)
        {
            throw new CliException(CliFault.InvalidInput(e.Message), e);
        }

        if (AppAccounts.AreIn(settings)) return settings;
        var store = Path.TrimEndingDirectorySeparator(Path.GetFullPath(settings[ObjectStoreFactory.StoreRootKey]!));
        return store == HostConfiguration.StoreOf(context.Settings.App) ? settings : throw new CliException(CliFault.Usage(
            $"{command} needs the store inside the app's folder, but Pipeline__StoreRoot is {store}.",
            $"Unset it, and move the store to {HostConfiguration.StoreOf(context.Settings.App)} or link it there."));
    }

    /// <summary>Writes the result of either command.</summary>
    internal static void Answer(CliContext context, BackupSummary summary, string done, params string?[] notes) => context.Answer(
        summary, CliJson.Readable.BackupSummary,
        (writer, one) => CsvText.Write(writer, ["file", "root", "createdAt", "files", "bytes", "pseudonymKeys"], [one],
            s => [s.File, s.Root, $"{s.CreatedAt:O}", CsvText.Number(s.Files), CsvText.Number(s.Bytes), s.PseudonymKeys]),
        one =>
        {
            context.Out.WriteLine($"{done}: {Shown.Count(one.Files, "file")}, {ByteSize.Format(one.Bytes)}, as of {one.CreatedAt:u}.");
            foreach (var note in notes.OfType<string>()) context.Out.WriteLine(note);
        });
}
