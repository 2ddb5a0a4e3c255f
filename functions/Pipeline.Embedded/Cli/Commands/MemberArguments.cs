using System.CommandLine;
using Pipeline.Embedded.Cluster;

namespace Pipeline.Embedded.Cli.Commands;

/// <summary>The options of <c>serve</c> that make it a member of a cluster.</summary>
internal sealed class MemberArguments
{
    private const int MaxNameLength = 63;

    private static readonly Dictionary<string, MemberRoles> s_roles =
        Enum.GetValues<MemberRoles>().ToDictionary(role => role.Name(), StringComparer.OrdinalIgnoreCase);

    private readonly Option<bool> _cluster = new("--cluster")
    {
        Description = "Join the cluster of all instances with the same AzureWebJobsStorage",
    };

    private readonly Option<string[]> _roles = new("--role")
    {
        Description = "api (API only), worker (everything), or a list of tasks, streams, timers, hubs [default: worker]",
        HelpName = "ROLE",
    };

    private readonly Option<string?> _name = new("--name")
    {
        Description = "This member's unique name [default: from the machine and folder]",
        HelpName = "NAME",
    };

    private readonly Option<string?> _advertise = new("--advertise")
    {
        Description = "Host name or IP address at which other members reach this one [default: --listen, or the host name]",
        HelpName = "HOST",
    };

    private Option[] Details => [_roles, _name, _advertise];

    public void AddTo(Command command)
    {
        _roles.CompletionSources.Add([.. s_roles.Keys]);
        foreach (var option in Details.Prepend(_cluster))
            command.Options.Add(option);
    }

    /// <summary>The member's options; null without <c>--cluster</c>.</summary>
    /// <exception cref="CliException">One is invalid.</exception>
    public MemberOptions? Read(ParseResult parsed)
    {
        if (!parsed.GetValue(_cluster))
        {
            return Details.FirstOrDefault(option => parsed.GetResult(option) is { Implicit: false }) is { } given
                ? throw Usage($"{given.Name} applies to members of a cluster. Add --cluster.")
                : null;
        }

        var (name, address) = (parsed.GetValue(_name), parsed.GetValue(_advertise));
        if (name is not null && !IsName(name))
            throw Usage(
                $"--name must have 1 to {MaxNameLength} letters, digits, '-', '_' or '.', and start with a letter or digit; got '{name}'.");
        if (address is not null && Uri.CheckHostName(address) == UriHostNameType.Unknown)
            throw Usage($"--advertise must be a host name or IP address, without scheme or port; got '{address}'.");
        var roles = (parsed.GetValue(_roles) ?? []).SelectMany(list => list.Split(',', StringSplitOptions.TrimEntries)).Select(Role)
            .DefaultIfEmpty(MemberRoles.Worker).Aggregate((a, b) => a | b);
        return new MemberOptions { Roles = roles, Name = name, Address = address };
    }

    private static bool IsName(string name) => name.Length is > 0 and <= MaxNameLength && char.IsAsciiLetterOrDigit(name[0])
        && name.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_' or '.');

    private static MemberRoles Role(string name) => s_roles.TryGetValue(name, out var role)
        ? role
        : throw Usage($"--role must be one of {string.Join(", ", s_roles.Keys)}; got '{name}'.");

    private static CliException Usage(string message) => new(CliFault.Usage(message));
}
