using System.Security.AccessControl;
using System.Security.Principal;

namespace Pipeline.Tests.Platforms;

/// <summary>Changes who may read a file, on any system.</summary>
internal static class FileAccessRights
{
    public static void OpenToAll(string file)
    {
        if (!OperatingSystem.IsWindows())
        {
            File.SetUnixFileMode(file, File.GetUnixFileMode(file) | UnixFileMode.GroupRead | UnixFileMode.OtherRead);
            return;
        }

        var security = new FileInfo(file).GetAccessControl();
        var everyone = new SecurityIdentifier(WellKnownSidType.WorldSid, null);
        security.AddAccessRule(new FileSystemAccessRule(everyone, FileSystemRights.Read, AccessControlType.Allow));
        new FileInfo(file).SetAccessControl(security);
    }
}
