using Pipeline.Grid.Applications;
using Pipeline.Grid.Scheduling;
using Pipeline.Grid.Signing;
using Pipeline.Grid.Wire;

namespace Pipeline.Embedded.Volunteer;

/// <summary>Decides what may run here: what the project's key signed for this host, within this host's bounds, by an application that is
/// built in.</summary>
internal sealed class ProjectTrust(ProjectPublicKey key, string hostId, IReadOnlyList<IGridApplication> builtIn, VolunteerSettings settings)
{
    private const int MostNamed = 10;
    private const int MaxSharedFiles = 64;
    private const long MaxResultBytes = 1L << 30;

    /// <summary>The applications that are built in and that the project has signed.</summary>
    public IReadOnlyList<ApplicationVersion> Applications(ApplicationList list) =>
    [
        .. builtIn.Select(application => new ApplicationVersion(application.Name, application.Version))
            .Where(version => list.Applications.Any(signed => signed is { Application: not null } && signed.Application == version && key.Verify(SignedContent.Of(version), signed.Signature))),
    ];

    /// <summary>What to say of the project's applications that are not built in; null where all are.</summary>
    public string? Lacking(ApplicationList list)
    {
        var lacking = list.Applications.Select(signed => signed?.Application).Where(version => version is not null && GridNames.IsId(version.Name) && !builtIn.Any(own => Is(own, version)))
            .Select(version => $"{version!.Name} {version.Version}"
                + (builtIn.FirstOrDefault(own => own.Name == version.Name) is { } other
                    ? $" (this client has version {other.Version})" : ""))
            .Take(MostNamed).ToList();
        return lacking.Count == 0 ? null : $"This client does not have the project's {(lacking.Count == 1 ? "application" : "applications")} {string.Join(", ", lacking)}. Install the project's own client to run {(lacking.Count == 1 ? "it" : "them")} too";
    }

    /// <summary>The application of a task that may run here.</summary>
    /// <exception cref="UntrustedWorkException">It may not.</exception>
    public IGridApplication Check(SignedAssignment signed)
    {
        var task = signed.Assignment;
        // Form first: what is not of the form is not worth a look at its signature.
        if (!GridNames.IsId(task.ResultId) || !GridNames.IsId(task.JobId) || !GridNames.IsId(task.UnitName))
            throw new UntrustedWorkException("Its IDs are not valid.");
        if (!GridNames.IsInputPath(task.InputPath) || !GridNames.IsSha256(task.InputSha256))
            throw new UntrustedWorkException("The path or hash of its input is not valid.");
        if (task.SharedFiles.Count > MaxSharedFiles || task.SharedFiles.Any(file => file is null || !GridNames.IsFilePath(file.Path) || !GridNames.IsSha256(file.Sha256) || file.Length < 0 || file.Name is not { Length: > 0 and <= 1_024 }))
            throw new UntrustedWorkException("Its shared files are not valid.");
        if (!key.Verify(SignedContent.Of(hostId, task), signed.Signature))
            throw new UntrustedWorkException("It is not signed by the project for this host.");
        if (task.SharedFiles.Sum(file => (double)file.Length) > settings.DiskBytes || task.DiskBytes > settings.DiskBytes)
            throw new UntrustedWorkException($"It needs more disk space than the {ByteSize.Format(settings.DiskBytes)} allowed here.");
        if (task.MaxResultBytes is < 1 or > MaxResultBytes)
            throw new UntrustedWorkException("The size limit of its result is not valid.");
        return builtIn.FirstOrDefault(application => Is(application, task.Application))
            ?? throw new UntrustedWorkException($"The application {task.Application.Name} {task.Application.Version} is not built into this client.");
    }

    private static bool Is(IGridApplication application, ApplicationVersion version) => application.Name == version.Name && application.Version == version.Version;
}
