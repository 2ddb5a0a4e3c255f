using System.Reflection;
using System.Runtime.InteropServices;
using Pipeline.Grid.Scheduling;
using Pipeline.Grid.Signing;
using Pipeline.Grid.Volunteers;
using Pipeline.Grid.Wire;

namespace Pipeline.Embedded.Volunteer;

/// <summary>Makes the client known to the project once, and remembers whom it trusts.</summary>
internal sealed class Registration(GridClient client, VolunteerFolder folder, VolunteerSettings settings, Retry retry)
{
    /// <summary>The account, made now or by an earlier run, and the key that work is checked against.</summary>
    /// <exception cref="UntrustedWorkException">The project's key is not the one that is trusted.</exception>
    /// <exception cref="InvalidDataException">The folder is another project's, or damaged.</exception>
    public async Task<(VolunteerIdentity Identity, ProjectPublicKey Key, bool IsNew)> EnsureAsync(CancellationToken cancellationToken)
    {
        var identity = folder.Identity();
        if (identity is not null && identity.Url != client.Address.AbsoluteUri)
            throw new InvalidDataException(
                $"The folder {settings.Folder} belongs to the project at {identity.Url}. Choose another with --folder.");
        // An invitation is stored only with its host, so that a mistyped one is not.
        if (settings.Invitation is { } invitation && identity?.VolunteerToken != invitation)
            identity = new VolunteerIdentity(client.Address.AbsoluteUri, GridToken.Parse(invitation)!.Id, invitation);
        if (identity is null)
        {
            var volunteer = await retry.UntilAnsweredAsync(token => client.RegisterVolunteerAsync(new VolunteerRequest(settings.Name), token), cancellationToken);
            identity = new VolunteerIdentity(client.Address.AbsoluteUri, volunteer.VolunteerId, volunteer.Token);
            folder.Keep(identity);
        }
        if (identity is { HostToken: { } known, ProjectKey: { } pinned })
        {
            client.UseToken(known);
            return (identity, Trusted(pinned), false);
        }
        client.UseToken(identity.VolunteerToken);
        var host = await retry.UntilAnsweredAsync(token => client.RegisterHostAsync(new HostRequest(Facts()), token), cancellationToken);
        // Before it is kept: a key that is not the wanted one must not become the trusted one.
        var key = Trusted(host.ProjectKey.PublicKey);
        if (!GridNames.IsId(host.HostId))
            throw new UntrustedWorkException("The server sent an invalid ID for this host.");
        identity = identity with { HostId = host.HostId, HostToken = host.Token, ProjectKey = host.ProjectKey.PublicKey };
        folder.Keep(identity);
        client.UseToken(host.Token);
        return (identity, key, true);
    }

    /// <summary>Sends the current details of a host that an earlier run registered.</summary>
    public Task UpdateAsync(CancellationToken cancellationToken) =>
        retry.UntilDoneAsync(token => client.PutHostAsync(new HostRequest(Facts()), token), cancellationToken);

    /// <summary>Gives the account the name that the volunteer has chosen.</summary>
    public Task RenameAsync(VolunteerIdentity identity, CancellationToken cancellationToken) => retry.UntilDoneAsync(
        token => client.RenameAsync(identity.VolunteerToken, new VolunteerRequest(settings.Name), token), cancellationToken);

    /// <summary>What this machine is and offers.</summary>
    public HostFacts Facts() => new(
        settings.Tasks,
        GC.GetGCMemoryInfo().TotalAvailableMemoryBytes,
        settings.DiskBytes,
        ProcessorSpeed.Measure(settings.Time) * settings.CpuShare,
        RuntimeInformation.RuntimeIdentifier,
        typeof(Registration).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()?.InformationalVersion.Split('+')[0] ?? "1");

    private ProjectPublicKey Trusted(string text)
    {
        var key = ProjectPublicKey.Parse(text);
        if (settings.ProjectKey is null || settings.ProjectKey.Equals(key.Fingerprint, StringComparison.OrdinalIgnoreCase))
            return key;
        key.Dispose();
        throw new UntrustedWorkException($"The project's key has the fingerprint {key.Fingerprint}, not the one given in --project-key. Ask the project's operator which one is correct.");
    }
}
