using Pipeline.Commands;
using Pipeline.Tests.Cli;

namespace Pipeline.Tests.Commands;

/// <summary>An app as 'serve' runs it, with any program allowed, and one shared folder.</summary>
public sealed class ServedApp : IAsyncLifetime
{
    internal AppFolder Folder { get; } = new();

    public async ValueTask InitializeAsync()
    {
        Folder.Settings[ProgramPolicy.RoleSetting] = "submitter";
        Folder.Settings[InPlaceAccess.FoldersSetting] = Directory.CreateDirectory(Folder["shared"]).FullName;
        await Folder.ServeAsync();
    }

    public async ValueTask DisposeAsync() => await Folder.DisposeAsync();
}
