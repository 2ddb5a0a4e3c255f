using Microsoft.Extensions.Configuration;
using Pipeline.Storage;

namespace Pipeline.Tests.Storage;

/// <summary>Only names are checked here; no request is sent.</summary>
public sealed class OneLakeTests
{
    [Fact]
    public void Container_WithCapitals_IsValidOnlyAsAWorkspace()
    {
        var workspace = Read("https://onelake.blob.fabric.microsoft.com", "Sales_EU");

        Assert.Null(workspace.Store.LocalPath(workspace.Container, "Lake.Lakehouse/Files/a.csv"));
        Assert.Throws<InvalidObjectNameException>(() => Read("https://onelake.blob.fabric.microsoft.com", "Sales/Lake"));
        Assert.Throws<InvalidObjectNameException>(() => Read("https://account.example", "Sales_EU"));
    }

    private static StorageConnection Read(string address, string container) => StorageConnection.Read(
        new ConfigurationBuilder().AddInMemoryCollection(
            [new("PipelineConnections:lake:blobServiceUri", address), new("PipelineConnections:lake:container", container)]).Build(),
        "lake");
}
