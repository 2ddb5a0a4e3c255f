using Microsoft.Extensions.Configuration;

namespace Pipeline.Streams;

/// <summary><c>{ "webhook": "https://…", "secretSetting": "NAME" }</c>: calls an address with each window.</summary>
internal sealed class WebhookSinkKind(IConfiguration configuration, WebhookAddresses addresses, WebhookClient client) : IStreamSinkKind
{
    private static readonly SinkFields Own = new(new SpecTable(), required: true);

    public string Field => "webhook";

    public SpecTable Fields => Own.Table;

    public IStreamSink? Read(SpecReader reader, StreamSinkContext context) =>
        Target(reader) is { } target ? new WebhookSink(target, client) : null;

    /// <summary>Reads a receiver: its address, and the name of the setting that holds the secret.</summary>
    internal WebhookTarget? Target(SpecReader reader)
    {
        var (text, setting) = (reader.Read(Own.Address), reader.Read(Own.SecretSetting));
        if (text is null) return null;
        if (!addresses.TryRead(text, out var url, out var fault))
        {
            reader.Fault(Field, fault);
            return null;
        }

        if (setting is null && url.IsLoopback) return new WebhookTarget(url, null);
        var secret = setting is null ? null : configuration[setting];
        if (setting is null)
            reader.Fault("secretSetting",
                "Specify the app setting that holds the secret for signing requests. A spec never contains the secret itself.");
        else if (string.IsNullOrEmpty(secret))
            reader.Fault("secretSetting", $"The app has no setting '{setting}'. Set it to a secret shared with the receiver.");
        else if (KeyVaultReference.Error(setting, secret) is { } error)
            reader.Fault("secretSetting", error);
        else
            return new WebhookTarget(url, secret);
        return null;
    }

    /// <summary>The fields, in a table of their own or of a sink that calls an address as well.</summary>
    internal sealed class SinkFields(SpecTable table, bool required)
    {
        public SpecTable Table => table;

        public SpecField<string?> Address { get; } = table.Text("webhook", "The HTTPS URL to call.", required, maxLength: 2_000);

        public SpecField<string?> SecretSetting { get; } = table.Text("secretSetting",
            "The app setting with the secret for signing requests.", maxLength: 200);
    }
}
