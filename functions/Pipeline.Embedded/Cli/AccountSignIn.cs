using Azure.Core;
using Azure.Identity;
using Pipeline.Client;

namespace Pipeline.Embedded.Cli;

/// <summary>Signs requests in with the account that this machine has at Microsoft Entra: that of <c>az login</c>, or a program's own identity.</summary>
/// <param name="account">Gives tokens.</param>
/// <param name="clientId">The app's registration.</param>
/// <param name="time">The clock.</param>
internal sealed class AccountSignIn(TokenCredential account, string clientId, TimeProvider time) : Tokens(account, $"{clientId}/.default", time)
{
    /// <summary>The setting that names the app's registration.</summary>
    public const string Variable = "PIPELINE_ENTRA_CLIENT_ID";

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        try
        {
            return await base.SendAsync(request, cancellationToken);
        }
        catch (AuthenticationFailedException e)
        {
            throw new CliException(CliFault.Unauthorized($"You are not signed in to Microsoft Entra: {e.Message.Split('\n')[0].TrimEnd()}", $"Run 'az login', or pass a key with --key KEY or in PIPELINE_KEY. {Variable} sets the app registration."), e);
        }
    }
}
