using Microsoft.Extensions.Configuration;

namespace Pipeline.Commands;

/// <summary>Decides where programs may run in place. It is asked at submission, and again by each instance that runs a task.</summary>
internal sealed class InPlaceAccess(IConfiguration configuration, ProgramPolicy policy, SnapshotStore snapshots)
{
    /// <summary>The setting with the folders that all instances share with their users, separated by commas.</summary>
    public const string FoldersSetting = "PipelineCommandSharedFolders";

    /// <summary>The folder of <see cref="LocalPass"/>es; null in a cluster and on Azure.</summary>
    public string? PassFolder => configuration[LocalPass.FolderSetting];

    /// <summary>Where a job runs, and with which environment; null if it is staged.</summary>
    /// <exception cref="SpecException">It may not run there.</exception>
    public async Task<UserContext?> AuthorizeAsync(CommandSpec spec, CancellationToken ct)
    {
        if (!spec.InPlace)
            return null;
        var manifest = spec.Snapshot is null ? new Manifest() : await snapshots.ReadAsync(spec.Snapshot, ct);
        if (manifest.Context is { } remote)
            return remote with { Folder = AuthorizeShared(remote.Folder) };
        if (manifest.Pass is { } pass && PassFolder is not null && LocalPass.Find(PassFolder, pass) is { } local)
            return Directory.Exists(local.Folder) ? local : throw new SpecException("/inPlace", $"There is no folder '{local.Folder}'.");
        throw new SpecException(
            "/inPlace", "The job needs its user's folder and environment. Submit or restart it with the command line, in that folder.");
    }

    private static string? Resolve(string folder) =>
        Path.IsPathRooted(folder) && Directory.Exists(folder) && RealPath.Of(folder) is { } real ? RealPath.WithSeparator(real) : null;

    private string AuthorizeShared(string folder)
    {
        if (!policy.AllowsAnyProgram)
        {
            throw new SpecException("/inPlace",
                $"Running in place takes the role that the setting {ProgramPolicy.RoleSetting} names.", ProblemTypes.Forbidden);
        }
        var shared = (configuration[FoldersSetting] ?? "").Split(',', StringSplitOptions.TrimEntries).Select(Resolve).OfType<string>();
        return Resolve(folder) is { } real && shared.Any(root => RealPath.IsWithin(real, root))
            ? real
            : throw new SpecException("/inPlace", $"'{folder}' is not on a shared file system of the app. The operator can name one in "
                + $"the setting {FoldersSetting}. Without --in-place, the files are sent instead.", ProblemTypes.Forbidden);
    }
}
