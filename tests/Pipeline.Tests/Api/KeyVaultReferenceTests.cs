using System.Security.Cryptography;
using System.Text;
using Microsoft.Extensions.Configuration;
using Pipeline.Grid.Signing;
using Pipeline.Monitoring;
using Pipeline.Postgres;
using Pipeline.Storage;
using Pipeline.Streams;
using Pipeline.Streams.Kafka;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Api;

/// <summary>The text of a Key Vault reference is never used as a secret, and pseudonym keys that were encrypted with one
/// are kept.</summary>
public sealed class KeyVaultReferenceTests : IDisposable
{
    private const string Reference = "@Microsoft.KeyVault(SecretUri=https://vault.example/secrets/key/)";
    private const string Secret = "0123456789abcdef0123456789abcdef";

    private readonly TemporaryFolder _folder = new();

    private DirectoryObjectStore Store => field ??= new DirectoryObjectStore(_folder.Path);

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("PipelinePseudonymKey")]
    [InlineData("PipelineGridProjectKey")]
    [InlineData("PipelineStorage")]
    [InlineData("EventHubsConnection")]
    [InlineData("PipelineConnections:lake")]
    [InlineData("PipelinePostgres:shop")]
    [InlineData("PipelineKafka:main:saslPassword")]
    [InlineData("PipelineSchemaRegistry:main:password")]
    public async Task Setting_ThatIsUnresolved_IsRejectedByName(string setting)
    {
        var settings = Settings((setting, Reference), ("PipelineConnections:lake:container", "lake"));
        using var pseudonyms = new PseudonymKeys(Store, settings, TimeProvider.System);
        using var project = new ProjectKeyStore(Store, settings);
        using var databases = new PostgresDatabases(settings, TimeProvider.System);

        var error = await Assert.ThrowsAnyAsync<Exception>(async () => _ = setting.Split(':')[0] switch
        {
            "PipelinePseudonymKey" => await pseudonyms.GetAsync(default),
            "PipelineGridProjectKey" => await project.GetAsync(default),
            "PipelineStorage" => StorageAccountSettings.Read(settings, setting)!.CreateClient(),
            "EventHubsConnection" => EventHubConnectionSettings.Read(settings, setting),
            "PipelineConnections" => StorageConnection.Read(settings, "lake"),
            "PipelinePostgres" => databases.Server("shop"),
            "PipelineKafka" => KafkaSettings.Read(settings, "main"),
            _ => (object)RegistrySettings.Read(settings, "main"),
        });

        Assert.Contains($"{setting.Replace(":", "__", StringComparison.Ordinal)} is an unresolved", error.Message,
            StringComparison.Ordinal);
        Assert.Contains("Key Vault Secrets User", error.Message, StringComparison.Ordinal);
        Assert.Null(await Store.FindAsync(PseudonymKeys.Container, "ring", default));
    }

    [Theory]
    [InlineData(Reference, Secret)]
    [InlineData("https://receiver.example/hook", Reference)]
    public void Notifications_WithAnUnresolvedSetting_HaveNoTarget(string webhook, string secret)
    {
        var settings = NotificationSettings.Read(Settings(("PipelineNotifyWebhook", webhook), ("PipelineNotifySecret", secret)));

        Assert.Null(settings.Target);
        Assert.Contains("is an unresolved", settings.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Ring_EncryptedWithAReferencesText_IsReEncryptedWithTheRealSecret(bool isRecorded)
    {
        var pseudonym = await WriteReleasedRingAsync();
        var recorded = (PseudonymKeys.ReferenceSetting, Convert.ToBase64String(Encoding.UTF8.GetBytes(Reference)));
        await Assert.ThrowsAsync<StorageException>(() => PseudonymAsync((PseudonymKeys.Setting, Reference), recorded));
        await Assert.ThrowsAsync<StorageException>(() => PseudonymAsync((PseudonymKeys.Setting, Secret)));

        var hosts = await Task.WhenAll(Enumerable.Range(0, 4).Select(_ => Task.Run(() => isRecorded
            ? PseudonymAsync((PseudonymKeys.Setting, Secret), recorded)
            : PseudonymAsync((PseudonymKeys.Setting, $"{Secret},{Reference}")))));

        Assert.All(hosts, found => Assert.Equal(pseudonym, found));
        Assert.Equal(pseudonym, await PseudonymAsync((PseudonymKeys.Setting, Secret)));
        await Assert.ThrowsAsync<StorageException>(() => PseudonymAsync(recorded));
    }

    [Fact]
    public async Task Ring_ReplacedBetweenLookupAndRead_IsReadAgain()
    {
        var pseudonym = await WriteReleasedRingAsync();
        var setting = (PseudonymKeys.Setting, $"{Secret},{Reference}");
        var store = new StorageClient(Store);
        store.AfterLookup = () =>
        {
            store.AfterLookup = () => Task.CompletedTask;
            return PseudonymAsync(setting);
        };
        using var keys = new PseudonymKeys(store, Settings(setting), TimeProvider.System);

        Assert.Equal(pseudonym, (await keys.GetAsync(default)).Of("anna"));
    }

    private static IConfiguration Settings(params (string Name, string? Value)[] values) =>
        new ConfigurationBuilder().AddInMemoryCollection(values.ToDictionary(one => one.Name, one => one.Value)).Build();

    private async Task<string> PseudonymAsync(params (string, string?)[] settings)
    {
        using var keys = new PseudonymKeys(Store, Settings(settings), TimeProvider.System);
        return (await keys.GetAsync(default)).Of("anna");
    }

    // As versions that took the reference for the secret wrote it.
    private async Task<string> WriteReleasedRingAsync()
    {
        var ring = PseudonymRing.Create();
        var plain = ring.Write();
        var (nonce, tag, hidden) = (new byte[12], new byte[16], new byte[plain.Length]);
        using var cipher = new AesGcm(SHA256.HashData(Encoding.UTF8.GetBytes(Reference)), tag.Length);
        cipher.Encrypt(nonce, plain, hidden, tag);
        await Store.WriteAsync(PseudonymKeys.Container, "ring", new MemoryStream([1, .. nonce, .. tag, .. hidden]), WriteCondition.None,
            default);
        return ring.Of("anna");
    }
}
