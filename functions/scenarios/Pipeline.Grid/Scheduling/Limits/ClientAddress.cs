using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Http;

namespace Pipeline.Grid.Limits;

/// <summary>Tells callers apart by address: an IPv4 address, or the /64 network that an IPv6 caller has to itself.</summary>
internal static class ClientAddress
{
    /// <summary>The caller of a request. The official worker has already moved the last hop of X-Forwarded-For to the connection's address;
    /// what remains in the header is the caller's own text.</summary>
    public static string Of(HttpContext http) => http.Connection.RemoteIpAddress is { } address ? Of(address) : "unknown";

    private static string Of(IPAddress address)
    {
        if (address.IsIPv4MappedToIPv6)
            address = address.MapToIPv4();
        if (address.AddressFamily != AddressFamily.InterNetworkV6)
            return address.ToString();
        Span<byte> bytes = stackalloc byte[16];
        address.TryWriteBytes(bytes, out _);
        return string.Create(CultureInfo.InvariantCulture, $"{Convert.ToHexString(bytes[..8])}/64");
    }
}
