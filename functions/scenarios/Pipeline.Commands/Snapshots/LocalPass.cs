using System.Security.Cryptography;
using System.Text.Json;

namespace Pipeline.Commands;

/// <summary>
/// A file in the app's own folder that holds a <see cref="UserContext"/>. Only the app's operator can write there, so it permits a job to
/// run in place. It also keeps the environment out of the store and its backups.
/// </summary>
internal static class LocalPass
{
    /// <summary>The setting in which the command line gives its app the folder of passes.</summary>
    public const string FolderSetting = "Embedded:CommandPasses";

    public static string FolderIn(string root) => Path.GetFullPath(Path.Combine(root, "passes"));

    /// <returns>Its name.</returns>
    public static string Write(string folder, UserContext context)
    {
        var name = RandomNumberGenerator.GetHexString(64, lowercase: true);
        OwnerOnly.CreateFolder(folder);
        using var file = OwnerOnly.CreateFile(Path.Combine(folder, name));
        JsonSerializer.Serialize(file, context, StoredJson.Options);
        return name;
    }

    public static UserContext? Find(string folder, string name)
    {
        try
        {
            return JsonSerializer.Deserialize<UserContext>(PortableFile.ReadAllBytes(Path.Combine(folder, name)), StoredJson.Options);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or JsonException)
        {
            return null;
        }
    }

    public static void Delete(string folder, string name)
    {
        if (Directory.Exists(folder))
            PortableFile.Delete(Path.Combine(folder, name));
    }
}
