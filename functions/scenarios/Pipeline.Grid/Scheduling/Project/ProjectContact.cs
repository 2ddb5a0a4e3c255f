using System.Net.Mail;
using Microsoft.Extensions.Configuration;

namespace Pipeline.Grid.Joining;

/// <summary>How volunteers reach the project's operator.</summary>
/// <param name="Text">The address as it is shown.</param>
/// <param name="Link">Where it leads.</param>
internal sealed record ProjectContact(string Text, string Link)
{
    private const string Setting = "PipelineGridContact";

    /// <returns>Null if the setting is missing.</returns>
    /// <exception cref="InvalidOperationException">The setting is neither an email address nor that of a web page.</exception>
    public static ProjectContact? Read(IConfiguration configuration)
    {
        if (configuration[Setting] is not { Length: > 0 } text)
            return null;
        if (Uri.TryCreate(text, UriKind.Absolute, out var url) && url.Scheme is "https" or "http")
            return new ProjectContact(text, url.AbsoluteUri);
        return MailAddress.TryCreate(text, out var mail) && mail.Address == text
            ? new ProjectContact(text, $"mailto:{Uri.EscapeDataString(mail.User)}@{mail.Host}")
            : throw new InvalidOperationException($"The setting {Setting} is '{text}'. It must be an email address or an https address.");
    }
}
