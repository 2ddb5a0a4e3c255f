using System.Security.Cryptography;
using System.Text;
using Pipeline.Embedded.Hosting;
using Pipeline.Storage;

namespace Pipeline.Embedded.Cli.Uploads;

/// <summary>
/// Manages the datasets that hold copies of the files that queries read. Each has an empty file whose time is that of its last use: in the
/// app's folder, or in the user's home folder for a remote app. A query uploads a missing copy again.
/// </summary>
internal static class QueryCopies
{
    /// <summary>How long an unused copy stays.</summary>
    public static readonly TimeSpan Retention = TimeSpan.FromDays(7);

    /// <summary>Records that a spec is about to use its copies. Unless it is a single query, it may run again much later, as a
    /// scheduled workflow does, so its copies never expire.</summary>
    /// <param name="context">The command.</param>
    /// <param name="spec">The spec.</param>
    /// <param name="exists">Whether the app has a dataset.</param>
    public static void Use(CliContext context, SpecFile spec, Func<string, bool> exists)
    {
        if (FolderOf(context) is not { } folder) return;
        try
        {
            foreach (var (dataset, _) in spec.LocalTables)
            {
                var path = Path.Combine(folder, dataset);
                if (!spec.IsQuery && File.Exists(path)) PortableFile.Delete(path);
                if (!spec.IsQuery || (exists(dataset) && !File.Exists(path))) continue;
                Directory.CreateDirectory(folder);
                using var mark = File.OpenHandle(path, FileMode.OpenOrCreate, FileAccess.Write, FileShare.ReadWrite);
                File.SetLastWriteTimeUtc(mark, context.Time.GetUtcNow().UtcDateTime);
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            context.Note($"Cannot record the use of this query's files: {e.Message}");
        }
    }

    /// <summary>Deletes the copies that have expired. What cannot be deleted now is tried again at the next call.</summary>
    public static async Task ExpireAsync(CliContext context, PipelineClient client)
    {
        if (FolderOf(context) is not { } folder || !Directory.Exists(folder)) return;
        foreach (var mark in new DirectoryInfo(folder).GetFiles())
        {
            try
            {
                mark.Refresh();
                if (!mark.Exists || context.Time.GetUtcNow() - mark.LastWriteTimeUtc < Retention) continue;
                await DeleteAsync(client, mark.Name, context.Interrupted);
                new UploadReceipts(context).Delete(mark.Name, "");
                PortableFile.Delete(mark.FullName);
            }
            catch (CliException e) when (e.Fault.Status == 403)
            {
                context.Note($"The copy '{mark.Name}' is no longer used. An operator can delete it: pipeline datasets delete {mark.Name}");
                PortableFile.Delete(mark.FullName);
            }
            catch (Exception e) when (e is CliException or IOException or UnauthorizedAccessException)
            {
                context.Note($"Cannot delete the unused copy '{mark.Name}': {e.Message}");
            }
        }
    }

    // The list of datasets lacks a copy of raw files.
    private static async Task DeleteAsync(PipelineClient client, string copy, CancellationToken ct)
    {
        try
        {
            if (copy.StartsWith(NetCdfCopy.Prefix, StringComparison.Ordinal)
                || (await client.ListDatasetsAsync(ct)).Any(one => one.Name == copy))
                await client.DeleteDatasetAsync(copy, null, ct);
        }
        catch (CliException e) when (e.Fault.Status == 404)
        {
            // Somebody has deleted it.
        }
    }

    /// <summary>Expires copies every hour, until the command is interrupted.</summary>
    public static async Task ExpireHourlyAsync(CliContext context, EmbeddedHost host)
    {
        using var client = PipelineClient.Create(host.BaseAddress, host.FunctionKey);
        using var timer = new PeriodicTimer(TimeSpan.FromHours(1), context.Time);
        var local = new CliContext(context.Environment, context.Settings with { Url = null });
        try
        {
            do await ExpireAsync(local, client);
            while (await timer.WaitForNextTickAsync(context.Interrupted));
        }
        catch (OperationCanceledException) when (context.Interrupted.IsCancellationRequested)
        {
            // The app is stopping.
        }
    }

    /// <summary>Where this machine records its uploads to the app; null without a home folder.</summary>
    public static string? FolderOf(CliContext context) => context.Settings.Url is not { } url
        ? Path.Combine(context.Settings.Root, "query-copies")
        : (context.Environment.Variable("HOME") ?? context.Environment.Variable("USERPROFILE")) is { Length: > 0 } home
            ? Path.Combine(home, ".pipeline_copies",
                Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(url.AbsoluteUri)))[..16])
            : null;
}
