using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;

namespace Pipeline.Commands;

/// <summary>Has ranks listen at their member's address. They would take the first interface, or what the host name resolves to.</summary>
internal static class RankNetwork
{
    /// <summary>Sets the variables of gloo, NCCL, libfabric, UCX and MPICH. The job's and the member's own values win.</summary>
    public static async Task ConfigureAsync(ProcessScope scope, string advertised, ProgramLog log, CancellationToken ct)
    {
        var addresses = await ResolveAsync(advertised, ct);
        var device = NetworkInterface.GetAllNetworkInterfaces()
            .Where(one => one.GetIPProperties().UnicastAddresses.Any(own => addresses.Contains(own.Address)))
            .MinBy(one => one.NetworkInterfaceType == NetworkInterfaceType.Loopback);
        if (device is null)
        {
            await log.NoteAsync($"No network interface has this member's address, {advertised}, so the ranks choose one themselves. "
                + "If they cannot connect, start the member with --advertise and the IP address of an interface.");
        }

        // Members with a loopback address share one machine, where any interface will do.
        var name = device?.NetworkInterfaceType == NetworkInterfaceType.Loopback ? null : device?.Name;
        Set("GLOO_SOCKET_IFNAME", name);
        Set("NCCL_SOCKET_IFNAME", $"={name}");
        Set("FI_TCP_IFACE", name);
        Set("FI_SOCKETS_IFACE", name);
        Set("MPIR_CVAR_CH3_INTERFACE_HOSTNAME", advertised);
        // UCX would then leave InfiniBand unused.
        Set("UCX_NET_DEVICES", Directory.Exists("/dev/infiniband") ? null : name);

        void Set(string variable, string? derived)
        {
            if ((Environment.GetEnvironmentVariable(variable) ?? (name is null ? null : derived)) is { } value)
                scope.Defaults[variable] = value;
        }
    }

    private static async Task<IPAddress[]> ResolveAsync(string host, CancellationToken ct)
    {
        try
        {
            return IPAddress.TryParse(host, out var address) ? [address] : await Dns.GetHostAddressesAsync(host, ct);
        }
        catch (SocketException)
        {
            return [];
        }
    }
}
