using System.Runtime.Versioning;
using System.Security.AccessControl;
using System.Security.Principal;

namespace Pipeline;

/// <summary>The Windows half of <see cref="OwnerOnly"/>. As in a user's profile, the system and administrators keep their access.</summary>
[SupportedOSPlatform("windows")]
internal static class WindowsAccessList
{
    private const FileSystemRights Generic = (FileSystemRights)unchecked((int)0xD0000000);
    private const FileSystemRights Revealing = FileSystemRights.ReadData | FileSystemRights.WriteData | FileSystemRights.AppendData
        | FileSystemRights.ChangePermissions | FileSystemRights.TakeOwnership | Generic;

    private static readonly SecurityIdentifier[] s_trusted =
        [CurrentUser(), new(WellKnownSidType.LocalSystemSid, null), new(WellKnownSidType.BuiltinAdministratorsSid, null)];

    public static FileStream CreateFile(string path, FileMode mode, FileShare share) => new FileInfo(path).Create(
        mode, FileSystemRights.Read | FileSystemRights.Write, share, bufferSize: 4096, FileOptions.None, ForFile());

    public static void CreateFolder(string path)
    {
        if (Directory.Exists(path)) return;
        var folder = new DirectoryInfo(path);
        folder.Parent?.Create();
        folder.Create(ForFolder());
    }

    /// <remarks>A file system without access lists, such as FAT, reports a rule for everyone.</remarks>
    /// <exception cref="IOException">The list cannot be read.</exception>
    public static bool IsPrivate(string path) => Translate(() =>
    {
        FileSystemSecurity security = Directory.Exists(path)
            ? new DirectoryInfo(path).GetAccessControl(AccessControlSections.Access)
            : new FileInfo(path).GetAccessControl(AccessControlSections.Access);
        return !security.GetAccessRules(includeExplicit: true, includeInherited: true, typeof(SecurityIdentifier))
            .Cast<FileSystemAccessRule>().Any(AdmitsOthers);
    });

    /// <returns>Whether others had access.</returns>
    /// <exception cref="IOException">The list cannot be changed.</exception>
    public static bool Restrict(string path) => !IsPrivate(path) && Translate(() =>
    {
        if (Directory.Exists(path)) new DirectoryInfo(path).SetAccessControl(ForFolder());
        else new FileInfo(path).SetAccessControl(ForFile());
        return true;
    });

    private static bool AdmitsOthers(FileSystemAccessRule rule) =>
        rule.AccessControlType == AccessControlType.Allow
        && (rule.FileSystemRights & Revealing) != 0
        && !rule.PropagationFlags.HasFlag(PropagationFlags.InheritOnly)
        && !s_trusted.Contains(rule.IdentityReference);

    private static FileSecurity ForFile() => Private(new FileSecurity(), InheritanceFlags.None);

    private static DirectorySecurity ForFolder() =>
        Private(new DirectorySecurity(), InheritanceFlags.ContainerInherit | InheritanceFlags.ObjectInherit);

    private static T Private<T>(T security, InheritanceFlags inheritance)
        where T : FileSystemSecurity
    {
        security.SetAccessRuleProtection(isProtected: true, preserveInheritance: false);
        foreach (var trusted in s_trusted)
        {
            security.AddAccessRule(new FileSystemAccessRule(
                trusted, FileSystemRights.FullControl, inheritance, PropagationFlags.None, AccessControlType.Allow));
        }

        return security;
    }

    // .NET reports most errors of access lists as invalid operations.
    private static bool Translate(Func<bool> operation)
    {
        try
        {
            return operation();
        }
        catch (Exception e) when (e is InvalidOperationException or NotSupportedException)
        {
            throw new IOException($"The file system has no usable access lists: {e.Message}", e);
        }
    }

    private static SecurityIdentifier CurrentUser()
    {
        using var identity = WindowsIdentity.GetCurrent();
        return identity.User!;
    }
}
