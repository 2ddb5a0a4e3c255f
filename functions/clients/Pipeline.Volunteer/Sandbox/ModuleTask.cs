using Pipeline.Grid.Applications;
using Pipeline.Grid.Applications.Modules;

namespace Pipeline.Embedded.Volunteer.Sandbox;

/// <summary>A work unit with its bounds and its files on this machine. The paths are absolute, as another process uses them.</summary>
/// <param name="ModulePath">The module's file.</param>
/// <param name="Unit">The work unit.</param>
/// <param name="UnitName">The unit's name, which seeds the random numbers.</param>
/// <param name="InputBytes">The size of the unit as it was sent, which counts against <paramref name="DiskBytes"/>.</param>
/// <param name="SharedFilePaths">The local copy of each shared file.</param>
/// <param name="MemoryBytes">The max memory.</param>
/// <param name="DiskBytes">The max size of all files.</param>
/// <param name="MaxResultBytes">The max size of the result.</param>
/// <param name="ScratchFolder">A folder for this task alone.</param>
internal sealed record ModuleTask(
    string ModulePath, ModuleUnit Unit, string UnitName, long InputBytes, Dictionary<string, string> SharedFilePaths,
    long MemoryBytes, long DiskBytes, long MaxResultBytes, string? ScratchFolder)
{
    public static ModuleTask Of(string modulePath, ModuleUnit unit, UnitPayload payload) => new(
        Path.GetFullPath(modulePath), unit, payload.UnitName, payload.Input.Length,
        payload.SharedFilePaths.ToDictionary(file => file.Key, file => Path.GetFullPath(file.Value)),
        payload.MemoryBytes, payload.DiskBytes, payload.MaxResultBytes,
        payload.ScratchFolder is { } scratch ? Path.GetFullPath(scratch) : null);
}
